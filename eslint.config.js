// `npm run check:lint` lints the tests in a process of their own. The types of either half take
// about 2 GiB, so together they reach the limit of Node.js's heap.
import tseslint from 'typescript-eslint'

const CORES = [
  'src/raft/**',
  'src/txn/**',
  'src/shard/**',
  'src/placement/**',
  'src/versions/**',
  'src/migrations/**',
]

// By its name, so that a type or a property of `globalThis` is found too.
const TEMPORAL = {
  selector: 'Identifier[name="Temporal"]',
  message: 'the Node.js of the host package and Bun have no Temporal',
}

const SPREAD_LITERAL = {
  selector: 'ObjectExpression > SpreadElement > ObjectExpression',
  message: 'list the fields, and let the formatter break the lines',
}

export default tseslint.config(
  {
    ignores: ['dist', '.cache', 'data', 'coverage', 'src/gen', 'node_modules'],
  },
  {
    files: ['**/*.ts', '**/*.tsx'],
    extends: [tseslint.configs.strictTypeChecked],
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      '@typescript-eslint/no-non-null-assertion': 'off',
      '@typescript-eslint/no-unnecessary-condition': [
        'error',
        { allowConstantLoopConditions: true },
      ],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      // The source states its types, also where they could be inferred.
      '@typescript-eslint/no-unnecessary-type-annotations': 'off',
      // zod's transforms return `z.NEVER` after an issue, and tests pass bad input as `never`.
      '@typescript-eslint/no-unsafe-never': 'off',
      'max-len': [
        'error',
        {
          code: 100,
          ignoreStrings: true,
          ignoreTemplateLiterals: true,
          ignoreRegExpLiterals: true,
        },
      ],
      'max-lines-per-function': ['warn', { max: 120, skipComments: true, skipBlankLines: true }],
      'no-restricted-globals': ['error', 'Date', 'setTimeout', 'setInterval', 'setImmediate'],
      'no-restricted-syntax': ['error', SPREAD_LITERAL],
      'no-restricted-properties': ['error', { object: 'Math', property: 'random' }],
    },
  },
  { files: ['src/**'], rules: { 'no-restricted-syntax': ['error', SPREAD_LITERAL, TEMPORAL] } },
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
    rules: { 'no-restricted-globals': ['error', 'setTimeout', 'setInterval', 'setImmediate'] },
  },
  {
    // Cores are deterministic: no clock, timers, promises or I/O (docs/internals/architecture.md).
    files: CORES,
    ignores: ['src/migrations/{cluster,guard}.ts'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...['Date', 'performance', 'process', 'console', 'queueMicrotask'],
        ...['setTimeout', 'setInterval', 'setImmediate', 'Promise', 'crypto'],
      ],
      'no-restricted-syntax': [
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
      '@typescript-eslint/no-unnecessary-type-parameters': 'off',
      '@typescript-eslint/no-unused-vars': ['error', { varsIgnorePattern: '^_V$' }],
    },
  },
  {
    files: ['test/**', 'bench/**'],
    rules: {
      'max-lines-per-function': 'off',
      'no-restricted-globals': 'off',
      '@typescript-eslint/no-unused-expressions': 'off',
    },
  },
  {
    // Tests need no type annotations, so their values may be `any`.
    files: ['test/**'],
    rules: Object.fromEntries(
      ['argument', 'assignment', 'call', 'in', 'member-access', 'return'].map((use) => {
        return [`@typescript-eslint/no-unsafe-${use}`, 'off']
      }),
    ),
  },
  {
    files: ['**/*.js', '**/*.mjs', '**/*.cjs'],
    extends: [tseslint.configs.strict],
    rules: { '@typescript-eslint/no-require-imports': 'off' },
    languageOptions: { globals: { process: 'readonly', console: 'readonly' } },
  },
)
