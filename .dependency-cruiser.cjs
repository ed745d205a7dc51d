// Who may import whom inside src/: the layers of src/README.md, enforced. A folder always may import itself.
const TABLE = {
  base: [],
  raft: ['base'],
  storage: ['base', 'raft'],
  versions: ['base'],
  txn: ['base', 'versions', 'storage'],
  shard: ['base', 'raft', 'versions', 'txn', 'storage'],
  placement: ['base', 'versions', 'shard'],
  config: ['base'],
  metrics: ['base'],
  security: ['base'],
  gen: [],
  net: ['base', 'gen', 'raft', 'shard', 'txn', 'versions', 'placement', 'security'],
  server: [
    'base',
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
  client: ['base', 'versions', 'net', 'gen', 'security'],
  deploy: ['base', 'config', 'client', 'security', 'placement'],
  backup: ['base', 'versions', 'client'],
  console: ['base', 'versions', 'net', 'client', 'syntax'],
  syntax: ['base', 'versions', 'client'],
  doctor: ['base', 'net', 'client', 'syntax'],
  load: ['base', 'versions', 'client', 'syntax'],
  revert: ['base', 'versions', 'net', 'client', 'syntax'],
  'local-cluster': ['base', 'config', 'security', 'net', 'client'],
  cli: [
    ...['syntax', 'doctor', 'load', 'revert', 'local-cluster'],
    'base',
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
    common: [],
    store: ['common'],
    gateway: ['common'],
    control: ['common', 'store'],
    node: ['common', 'store', 'gateway', 'control'],
    services: ['common', 'gateway', 'node'],
    process: ['common', 'store', 'control', 'node', 'services'],
  },
  'server/common': {
    scheduling: [],
    calls: ['scheduling'],
    indexes: [],
    signals: [],
    memory: ['signals'],
    cluster: ['calls'],
    context: ['cluster', 'indexes', 'memory', 'scheduling', 'signals'],
    peers: ['context', 'signals'],
    routing: ['calls', 'cluster', 'memory', 'scheduling'],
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
      to: { path: '^src/', pathNot: `^src/(${[folder, ...allowed].join('|')})/` },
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
    {
      name: 'cores-do-no-io',
      severity: 'error',
      from: { path: '^src/(raft|txn|shard|placement|versions)/' },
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
