import { defineConfig } from 'oxfmt'

const GENERATED = ['cli', 'configuration', 'dependencies', 'errors', 'metrics', 'sdk']

export default defineConfig({
  printWidth: 100,
  semi: false,
  singleQuote: true,
  proseWrap: 'always',
  overrides: [{ files: ['*.yml'], options: { proseWrap: 'preserve' } }],
  sortPackageJson: false,
  ignorePatterns: [
    ...['.cache', 'coverage', 'data', 'dist', 'src/gen', '*.toml', 'docs/reference/openapi.json'],
    ...GENERATED.map((page) => `docs/reference/${page}.md`),
  ],
})
