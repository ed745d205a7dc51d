/** The tests that every store must pass. */
import assert from 'node:assert/strict'
import type { Store } from '../../src/backup/store/store.ts'

/** The files below a directory, sorted, each as its path and size. */
export async function listed(store: Store, directory: string): Promise<string[]> {
  const files: string[] = []
  for await (const { path, bytes } of store.list(directory)) files.push(`${path} ${bytes}`)
  return files.sort()
}

/** @param empty returns an empty store */
export function behavesLikeAStore(empty: () => Store): void {
  it('reads what it wrote, and nothing after a delete', async () => {
    const store = empty()
    assert.deepEqual(await listed(store, ''), [])
    assert.equal(await store.create('a/b/c', Buffer.from('one')), true)
    assert.deepEqual(await store.read('a/b/c'), Buffer.from('one'))
    await store.delete('a/b/c')
    await store.delete('a/b/c')
    assert.equal(await store.read('a/b/c'), undefined)
  })

  it('lets exactly one of several concurrent writers create a path', async () => {
    const store = empty()
    const contents = Array.from({ length: 8 }, (_, index) => Buffer.from(`writer ${index}`))
    const created = await Promise.all(contents.map((content) => store.create('a/lock', content)))
    const winners = contents.filter((_, index) => created[index])
    assert.deepEqual(winners, [await store.read('a/lock')])
  })

  it('lists the files below a directory, and no others', async () => {
    const store = empty()
    const inside = ['a/1', 'a/2', 'a/b/3', 'a/b/4', 'a/c/5']
    for (const path of [...inside, 'ab/6', 'top']) await store.create(path, Buffer.from('four'))
    assert.deepEqual(
      await listed(store, 'a/'),
      inside.map((path) => `${path} 4`),
    )
    assert.equal((await listed(store, '')).length, 7)
  })
}
