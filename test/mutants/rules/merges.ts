/** A merge stores only what its writers meant. */
import type { MutantGroup } from '../mutant.ts'

const INTENT = 'test/versions/intent.test.ts'
const PATHS = 'test/cluster/conflicts/intended-merges.test.ts'

export const MERGES: MutantGroup = {
  title: 'Merges',
  mutants: [
    {
      name: 'int-puts-add-up',
      rule: 'two puts of an integer are a conflict',
      where: 'src/versions/types/int.ts',
      find: 'areBothChanged && rules',
      put: 'false && rules',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'late-put-is-increment',
      rule: 'a put that repeats a passed expiry is no increment',
      where: 'src/versions/deletions.ts',
      find: ', relative: false',
      put: '',
      caughtBy: { tests: [PATHS] },
    },
    {
      name: 'one-diff-decides',
      rule: 'all plausible diffs of a list must merge alike',
      where: 'src/versions/merge-ambiguous.ts',
      find: 'if (pairs.length === 0)',
      put: 'if (pairs.length >= 0)',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'assignments-shift',
      rule: 'assignments to repeated elements are not taken for a shift',
      where: 'src/versions/alignments.ts',
      find: 'add(assignments(base, side))',
      put: '',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'equal-appends-conflict',
      rule: 'appends to a queue with equal elements merge',
      where: 'src/versions/merge-ambiguous.ts',
      find: 'isAppend(base, side) && isUsedAsQueue',
      put: 'false && isUsedAsQueue',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'equal-replacements-count-once',
      rule: 'equal replacements in a list are a conflict',
      where: 'src/versions/merge-list.ts',
      find: 'if (clashes.equalReplacements) return false',
      put: '',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'equal-elements-count-once',
      rule: 'an element without an id that both sides added is a conflict',
      where: 'src/versions/json/merge.ts',
      find: 'lacksId && this.separatesEqualChanges',
      put: 'false',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'equal-arrays-count-once',
      rule: 'equal changes of an array of numbers are a conflict',
      where: 'src/versions/json/merge.ts',
      find: ' && !mayBeTwoEvents',
      put: '',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'new-numbers-count-once',
      rule: 'equal numbers in a new field are a conflict',
      where: 'src/versions/json/merge.ts',
      find: 'this.separatesEqualChanges && name !== ID',
      put: 'false && name !== ID',
      caughtBy: { tests: [INTENT] },
    },
    {
      name: 'wildcard-hides-rule',
      rule: 'a rule with a wildcard does not hide a more specific one',
      where: 'src/versions/json/rules.ts',
      find: 'earlier.path.length === rule.path.length && isMoreSpecific(rule, earlier)',
      put: 'false',
      caughtBy: { tests: [PATHS] },
    },
    {
      name: 'outer-rule-hides-inner',
      rule: 'a rule for a value does not hide a later one for a field inside it',
      where: 'src/versions/json/merge.ts',
      find: 'this.documentRules.isMoreSpecific(other, rule)',
      put: 'false',
      caughtBy: { tests: ['test/versions/json/merge-rules.test.ts'] },
    },
    {
      name: 'merge-erases-expiry',
      rule: 'a merged put keeps an expiry that it has not seen',
      where: 'src/versions/evaluate.ts',
      find: 'rules.missesNewExpiry(input, missed.base)',
      put: 'false',
      caughtBy: { tests: [PATHS] },
    },
  ],
}
