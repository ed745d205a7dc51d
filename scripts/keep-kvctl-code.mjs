// kvctl, but it leaves what V8 has compiled in dist/ (src/cli/kvctl/bundle.ts). The build runs this.
const { loadBundle } = await import(new URL('../dist/cli/kvctl/bundle.js', import.meta.url))
await loadBundle(true).main()
