// Planners with one rule removed, which the simulation must reject (`npm run sim -- --planner`).
// Each is a list of edits that are made while the sources are bundled.
import { readFile } from 'node:fs/promises';
import { sep } from 'node:path';

const HELD_BACK = 'rollout/held-back.ts';
const REASONS = 'rollout/down-reasons.ts';

/** By name: the end of a file's path, a text that it has once, and its replacement. */
const WRONG_PLANNERS = {
  'without-hold-ended': [[REASONS, 'holdEnd?.isDue === true', 'false']],
  'endless-holds': [[HELD_BACK, '[HELD_BACK_ANNOTATION]: update', '']],
  'deadline-never-comes': [[HELD_BACK, 'overdueMs: lostMs +', 'overdueMs: Infinity +']],
  'deadline-is-not-awaited': [[HELD_BACK, 'overdueMs: lostMs +', 'overdueMs: 0 *']],
  'holds-end-despite-quorum': [[HELD_BACK, '!lacksQuorum(snapshot, members)', 'false']],
  'without-min-available': [
    ['membership/quorum.ts', 'if (set.spec?.minAvailable === undefined) return', 'return'],
  ],
  'all-down-members-together': [
    ['rollout/down-members.ts', "if (trial.result === 'runs') return", 'return'],
  ],
  'without-os-323': [['plan/ordinals.ts', 'minAvailable !== undefined || !hooks?.leave', 'true']],
  'without-holds': [
    ['plan/ordinalset-members.ts', 'downMembers?.kept.get(ordinal) ??', ''],
    [
      'stop/start-members.ts',
      'const built = withHeldBackMark(',
      'revision = revisionForNewPod(snapshot.set, ordinal, snapshot.revisions); $&',
    ],
    [
      'stop/start-members.ts',
      'import { withHeldBackMark }',
      "import { revisionForNewPod } from '../new-pod.ts'; $&",
    ],
    // No invariant ends a seed, so that only the counts of quorums judge this planner.
    ['simulation/world.ts', 'fail(invariant: string, message: string): void {', '$& return;'],
  ],
};

/** The plugin of esbuild that makes the edits. It fails if a text is no longer there. */
export function wrongPlanner(name) {
  const edits = WRONG_PLANNERS[name];
  if (!edits) throw new Error(`choose a planner of ${Object.keys(WRONG_PLANNERS).join(', ')}`);
  const pending = new Set(edits);
  const edited = async ({ path }) => {
    let contents = await readFile(path, 'utf8');
    for (const edit of edits) {
      const [file, text, replacement] = edit;
      const isOfFile = path.replaceAll(sep, '/').endsWith(`/${file}`);
      if (!isOfFile || contents.split(text).length !== 2) continue;
      contents = contents.replace(text, replacement);
      pending.delete(edit);
    }
    return { contents, loader: 'ts' };
  };
  return {
    name: 'wrong-planner',
    setup(build) {
      build.onLoad({ filter: /(controller.plan|simulation).*\.ts$/ }, edited);
      build.onEnd(() => ({
        errors: [...pending].map(([file, text]) => ({ text: `${file} has no single "${text}"` })),
      }));
    },
  };
}
