// Who may import whom inside src/: the layers of src/README.md, enforced. A folder always may import itself.
const TABLE = {
  base: [],
  model: ['base'],
  flow: ['base'],
  raft: ['base'],
  storage: ['base', 'raft'],
  versions: ['base', 'model'],
  txn: ['base', 'versions', 'storage'],
  shard: ['base', 'model', 'raft', 'versions', 'txn', 'storage'],
  placement: ['base', 'model', 'versions', 'shard'],
  config: ['base', 'model'],
  metrics: ['base', 'flow'],
  security: ['base'],
  gen: [],
  net: [
    'base',
    'model',
    'flow',
    'gen',
    'raft',
    'shard',
    'txn',
    'versions',
    'placement',
    'security',
  ],
  server: [
    'base',
    'model',
    'flow',
    'raft',
    'storage',
    'versions',
    'txn',
    'shard',
    'placement',
    'net',
    'gen',
    'config',
    'metrics',
    'security',
  ],
  client: ['base', 'model', 'versions', 'net', 'gen', 'security'],
  deploy: ['base', 'config', 'client', 'security', 'placement'],
  backup: ['base', 'model', 'versions', 'client'],
  console: ['base', 'model', 'versions', 'net', 'client', 'syntax'],
  syntax: ['base', 'model', 'versions', 'client'],
  doctor: ['base', 'flow', 'net', 'client', 'syntax'],
  load: ['base', 'model', 'versions', 'client', 'syntax'],
  revert: ['base', 'model', 'versions', 'net', 'client', 'syntax'],
  'local-cluster': ['base', 'config', 'security', 'net', 'client'],
  cli: [
    ...['syntax', 'doctor', 'load', 'revert', 'local-cluster'],
    'base',
    'model',
    'backup',
    'console',
    'client',
    'server',
    'config',
    'net',
    'gen',
    'versions',
    'security',
    'deploy',
  ],
}

// The layers inside a folder, lowest first. A key is a subdirectory, a file, or '' for the files
// directly in the folder.
const LAYERS = {
  shard: {
    'descriptor.ts': [],
    rows: ['descriptor.ts'],
    state: ['descriptor.ts', 'rows'],
    messages: ['descriptor.ts', 'rows', 'state'],
    'token-ranges.ts': ['descriptor.ts'],
    reads: ['descriptor.ts', 'token-ranges.ts', 'rows', 'state', 'messages'],
    evaluation: ['descriptor.ts', 'rows', 'state', 'messages', 'reads'],
    commands: ['descriptor.ts', 'rows', 'state', 'messages', 'reads', 'evaluation'],
    entries: ['descriptor.ts', 'rows', 'state', 'messages', 'reads', 'evaluation', 'commands'],
  },
  net: { wire: [], grpc: ['wire'], peer: ['wire', 'grpc'], session: ['wire', 'grpc'] },
  server: {
    flow: [],
    common: ['flow'],
    store: ['flow', 'common'],
    gateway: ['flow', 'common'],
    control: ['common', 'store'],
    node: ['flow', 'common', 'store', 'gateway', 'control'],
    services: ['flow', 'common', 'gateway', 'node'],
    process: ['flow', 'common', 'store', 'control', 'node', 'services'],
  },
  'server/flow': { signals: [], memory: [], scheduling: ['signals'] },
  'server/common': {
    calls: [],
    indexes: [],
    cluster: ['calls'],
    context: ['cluster', 'indexes'],
    peers: ['context'],
    routing: ['calls', 'cluster'],
  },
  'server/store': {
    engine: [],
    multiraft: [],
    replica: ['multiraft'],
    placement: ['multiraft', 'replica'],
    snapshot: ['multiraft', 'replica', 'placement'],
    check: ['replica', 'snapshot'],
    lifecycle: ['multiraft', 'replica', 'placement', 'snapshot'],
    maintenance: ['multiraft', 'replica', 'check', 'lifecycle'],
  },
  // These groups and the files of their parent form one layer, and import each other.
  'server/store/replica': {
    read: [''],
    watch: ['', 'read'],
    txn: ['', 'read'],
    limits: [''],
  },
  'server/gateway': {
    access: [],
    codec: ['access'],
    shared: ['access', 'codec'],
    read: ['access', 'codec', 'shared'],
    watch: ['codec', 'shared'],
    lists: ['codec', 'shared', 'read', 'watch'],
    write: ['codec', 'shared', 'lists'],
    txn: ['codec', 'shared', 'read', 'lists', 'write'],
  },
  'server/control': { '': [], membership: [''] },
  'server/node': { diagnostics: [], '': ['diagnostics'] },
  'server/services': {
    intake: [],
    grpc: ['intake'],
    http: ['intake', 'grpc'],
    backup: [],
    admin: ['backup'],
  },
  deploy: {
    topology: [],
    remote: ['topology'],
    certificates: ['topology'],
    check: ['topology', 'remote'],
    plan: ['topology', 'remote', 'certificates', 'check'],
    layout: ['topology', 'remote', 'plan'],
    cluster: ['topology', 'remote', 'certificates', 'plan'],
    rolling: ['topology', 'remote', 'plan', 'cluster'],
    backup: ['topology', 'remote', 'certificates', 'plan', 'cluster'],
  },
  backup: {
    store: [''],
    repository: ['', 'store'],
    write: ['', 'store', 'repository'],
    restore: ['', 'repository'],
  },
  console: { api: [], server: ['api'], web: ['api'] },
  client: {
    wire: [],
    dispatch: ['wire'],
    api: ['wire', 'dispatch'],
    recipes: ['wire', 'api'],
  },
}

// The files of src/migrations/ that belong to the server's layer. The others belong to the cores'.
const SERVER_MIGRATIONS = '^src/migrations/(cluster|guard)\\.ts$'

// Who may import each file of src/migrations/.
const MIGRATIONS = {
  'shard-entries': [
    'versions/(merge-list|merge-text|operations|types/type|write-input)',
    'shard/(entries/command-codec|reads/validation)',
    'shard/evaluation/(compare|entry-context|evaluate-operation)',
    'server/(gateway/txn/transaction-plan|gateway/txn/transactions|store/replica/gc-points)',
    'client/api/(offline/offline-rules|transactions/overlay)',
  ],
  'older-writes': ['shard/evaluation/evaluate-operation'],
  'older-documents': ['versions/json/merge'],
  'placement-commands': [
    'placement/commands/apply-(access|backups|cluster|tasks)',
    'placement/commands/(cluster-version|command|keyspace-events)',
    'placement/(map/cluster-view|map/name-history|state/enforced-rule|state/group-size)',
    'server/store/placement/placement-replica',
  ],
  'placement-settings': [
    'placement/(commands/apply-cluster|commands/cluster-version|map/cluster-view)',
  ],
  formats: ['placement/commands/command', 'server/store/placement/placement-row'],
  'replica-state': ['shard/state/meta-row'],
  cluster: ['server/.*'],
  guard: ['server/process/node-process'],
  directory: ['storage/data-directory'],
}

/** The path pattern of a layer. */
function pathOf(folder, layer) {
  if (layer === '') return `^src/${folder}/[^/]+$`
  return layer.includes('.') ? `^src/${folder}/${layer}$` : `^src/${folder}/${layer}/`
}

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    ...Object.entries(TABLE).map(([folder, allowed]) => ({
      name: `${folder}-imports-only-${allowed.join('-') || 'nothing'}`,
      severity: 'error',
      from: { path: `^src/${folder}/` },
      to: { path: '^src/', pathNot: `^src/(${[folder, ...allowed, 'migrations'].join('|')})/` },
    })),
    ...Object.entries(LAYERS).flatMap(([folder, layers]) =>
      Object.entries(layers).map(([layer, allowed]) => ({
        name: `${folder}-${layer || 'itself'}-imports-only-${allowed.join('-') || 'nothing'}`,
        severity: 'error',
        from: { path: pathOf(folder, layer) },
        to: {
          path: `^src/${folder}/`,
          pathNot: [layer, ...allowed].map((each) => pathOf(folder, each)),
        },
      })),
    ),
    ...Object.entries(MIGRATIONS).map(([file, importers]) => ({
      name: `only-listed-files-import-migrations-${file}`,
      severity: 'error',
      from: { pathNot: ['^src/migrations/', ...importers.map((each) => `^src/${each}\\.ts$`)] },
      to: { path: `^src/migrations/${file}\\.ts$` },
    })),
    {
      name: 'every-migration-lists-its-importers',
      severity: 'error',
      from: { pathNot: '^src/migrations/' },
      to: { path: `^src/migrations/(?!(${Object.keys(MIGRATIONS).join('|')})\\.ts$)` },
    },
    {
      name: 'migrations-of-the-cores-import-only-cores',
      severity: 'error',
      from: { path: '^src/migrations/', pathNot: SERVER_MIGRATIONS },
      to: {
        path: [
          `^src/(?!(${[...TABLE.placement, 'placement', 'migrations'].join('|')})/)`,
          SERVER_MIGRATIONS,
        ],
      },
    },
    {
      name: 'cores-do-no-io',
      severity: 'error',
      from: {
        path: '^src/(raft|txn|shard|placement|versions|migrations)/',
        pathNot: SERVER_MIGRATIONS,
      },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'the-browser-imports-only-the-console',
      severity: 'error',
      from: { path: '^src/console/(api|web)/' },
      to: { pathNot: '^(src/console|node_modules/(preact|uplot))/' },
    },
    {
      name: 'no-cycles',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default'],
    },
  },
}
