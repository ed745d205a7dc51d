import { defineConfig } from 'oxlint'

/** Those of typescript-eslint's strict rules that Oxlint has, and that need no options. */
const STRICT = `
  no-var prefer-const prefer-rest-params prefer-spread no-array-constructor
  no-unused-expressions no-unused-vars no-useless-constructor`
const STRICT_TYPESCRIPT = `
  await-thenable no-array-delete no-base-to-string no-deprecated no-duplicate-enum-values
  no-duplicate-type-constituents no-dynamic-delete no-empty-object-type no-explicit-any
  no-extra-non-null-assertion no-extraneous-class no-floating-promises no-for-in-array
  no-generated-empty-object-type no-implied-eval no-invalid-void-type
  no-meaningless-void-operator no-misused-new no-misused-promises no-misused-spread
  no-mixed-enums no-namespace no-non-null-asserted-nullish-coalescing
  no-non-null-asserted-optional-chain no-redundant-type-constituents no-require-imports
  no-this-alias no-unnecessary-boolean-literal-compare no-unnecessary-template-expression
  no-unnecessary-type-arguments no-unnecessary-type-assertion no-unnecessary-type-constraint
  no-unnecessary-type-conversion no-unnecessary-type-parameters no-unsafe-argument
  no-unsafe-assignment no-unsafe-call no-unsafe-declaration-merging no-unsafe-enum-comparison
  no-unsafe-function-type no-unsafe-member-access no-unsafe-return no-unsafe-unary-minus
  no-useless-default-assignment no-wrapper-object-types only-throw-error prefer-as-const
  prefer-literal-enum-member prefer-namespace-keyword prefer-promise-reject-errors
  prefer-reduce-type-parameter prefer-return-this-type related-getter-setter-pairs
  require-await triple-slash-reference unbound-method unified-signatures
  use-unknown-in-catch-callback-variable`

const CORES = ['raft', 'txn', 'shard', 'placement', 'versions', 'migrations']
const TIMERS = ['setTimeout', 'setInterval', 'setImmediate']

const RANDOM = { object: 'Math', property: 'random' }
const NATIVE_COMPARE = {
  object: 'Buffer',
  property: 'compare',
  message: 'it can abort a process that uses the SDK: use compareBytes of base/small-buffers.ts',
}

// By its name, so that a type or a property of `globalThis` is found too.
const TEMPORAL = {
  selector: 'Identifier[name="Temporal"]',
  message: 'the Node.js of the host package and Bun have no Temporal',
}

const SPREAD_LITERAL = {
  selector: 'ObjectExpression > SpreadElement > ObjectExpression',
  message: 'list the fields, and let the formatter break the lines',
}

function enabled(names: string, prefix = ''): Record<string, 'error'> {
  const rules = names.trim().split(/\s+/)
  return Object.fromEntries(rules.map((name) => [prefix + name, 'error']))
}

export default defineConfig({
  plugins: ['typescript'],
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }],
  categories: { correctness: 'off' },
  options: { typeAware: true },
  env: { builtin: true },
  ignorePatterns: ['dist', '.cache', 'data', 'coverage', 'src/gen', 'node_modules'],
  rules: {
    ...enabled(STRICT),
    ...enabled(STRICT_TYPESCRIPT, 'typescript/'),
    'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
    'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
    'typescript/no-unnecessary-condition': ['error', { allowConstantLoopConditions: true }],
    'typescript/restrict-plus-operands': [
      'error',
      {
        allowAny: false,
        allowBoolean: false,
        allowNullish: false,
        allowNumberAndString: false,
        allowRegExp: false,
      },
    ],
    'typescript/restrict-template-expressions': [
      'error',
      { allowNumber: true, allowBoolean: true },
    ],
    'typescript/return-await': ['error', 'error-handling-correctness-only'],
    'max-lines-per-function': ['warn', { max: 120, skipComments: true, skipBlankLines: true }],
    'no-restricted-properties': ['error', RANDOM],
    'typescript/switch-exhaustiveness-check': [
      'error',
      { considerDefaultExhaustiveForUnions: true },
    ],
    'no-restricted-globals': ['error', 'Date', ...TIMERS],
    'eslint-js/no-restricted-syntax': ['error', SPREAD_LITERAL],
    'eslint-js/max-len': [
      'error',
      { code: 100, ignoreStrings: true, ignoreTemplateLiterals: true, ignoreRegExpLiterals: true },
    ],
  },
  overrides: [
    {
      files: ['src/**'],
      rules: { 'eslint-js/no-restricted-syntax': ['error', SPREAD_LITERAL, TEMPORAL] },
    },
    {
      // The SDK bundles these.
      files: ['src/{base,model,versions,net,client}/**'],
      rules: { 'no-restricted-properties': ['error', RANDOM, NATIVE_COMPARE] },
    },
    {
      // Real time is allowed only in the clock module and in programs that are never simulated.
      files: [
        'src/base/clock.ts',
        'src/{cli,load,local-cluster}/**',
        'src/{doctor/finding,revert/protected-history,syntax/times}.ts',
        'src/console/web/**',
        'test/e2e/**',
        'test/operations/**',
        'bench/**',
        'scripts/**',
        'examples/**',
      ],
      rules: { 'no-restricted-globals': 'off' },
    },
    {
      // Certificates need `Date` values. The current time still comes from the caller.
      files: ['src/security/**'],
      rules: { 'no-restricted-globals': ['error', ...TIMERS] },
    },
    {
      // Cores are deterministic: no clock, timers, promises or I/O.
      files: CORES.map((name) => `src/${name}/**`),
      excludeFiles: ['src/migrations/{cluster,guard}.ts'],
      rules: {
        'no-restricted-globals': [
          'error',
          ...['Date', 'performance', 'process', 'console', 'queueMicrotask'],
          ...[...TIMERS, 'Promise', 'crypto'],
        ],
        'eslint-js/no-restricted-syntax': [
          'error',
          SPREAD_LITERAL,
          TEMPORAL,
          { selector: 'AwaitExpression', message: 'a core is synchronous' },
          { selector: ':function[async=true]', message: 'a core is synchronous' },
          { selector: 'ImportDeclaration[source.value=/^node:/]', message: 'a core does no I/O' },
        ],
      },
    },
    {
      // The last overload of a generic method declares an unused type parameter: see client.ts.
      files: ['src/client/api/{client,transactions/transaction,collections/collection}.ts'],
      rules: {
        'typescript/no-unnecessary-type-parameters': 'off',
        'no-unused-vars': ['error', { varsIgnorePattern: '^_V$' }],
      },
    },
    {
      files: ['test/**', 'bench/**'],
      rules: {
        'max-lines-per-function': 'off',
        'no-restricted-globals': 'off',
        'no-unused-expressions': 'off',
      },
    },
    {
      // Tests and JavaScript files need no type annotations, so their values may be `any`.
      files: ['test/**', '**/*.{js,mjs,cjs}'],
      rules: Object.fromEntries(
        ['argument', 'assignment', 'call', 'member-access', 'return'].map((use) => {
          return [`typescript/no-unsafe-${use}`, 'off']
        }),
      ),
    },
    {
      files: ['**/*.{js,mjs,cjs}'],
      rules: {
        'no-restricted-globals': 'off',
        'eslint-js/max-len': 'off',
        'typescript/no-deprecated': 'off',
        'typescript/no-require-imports': 'off',
        'typescript/restrict-plus-operands': 'off',
      },
    },
  ],
})
