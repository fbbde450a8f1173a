// Says why a rollout that is being followed does not go on.
import { sleep } from '../../core/base/clock.ts';
import { columnsOf } from '../../core/base/wrap-text.ts';
import type { RolloutTarget } from '../../statefulset/rollout/rollout.ts';
import type { WriteStep } from '../../tools/explain/written.ts';

/** A shorter wait is not worth an explanation. */
const PERIOD_MS = 10_000;

/** Prints the answer of `why`, whenever the set needs the user for a new reason. Never rejects. */
export async function explainWaits(target: RolloutTarget, writeStep: WriteStep): Promise<void> {
  const { client, clock, namespace, name, resource, signal } = target;
  const object = { kind: resource.kind as 'StatefulSet' | 'OrdinalSet', name };
  const told = new Set<string>();
  for (;;) {
    await sleep(clock, PERIOD_MS, signal);
    if (signal.aborted) return;
    const { why } = await import('../../tools/explain/why.ts');
    const { explanationText } = await import('../../tools/explain/explanation-text.ts');
    const { needsUser } = await import('../../tools/explain/plan/reason.ts');
    // The wait goes on without an explanation, for example if the user may not list pods.
    const answers = await why(client, { clock, namespace, writeStep, object }).catch(() => []);
    const causes = answers
      .flatMap((explanation) => [explanation, ...explanation.members])
      .flatMap((report) =>
        report.waits
          .filter((wait) => needsUser(wait, report.object))
          .map(({ reason }) => `${report.object} ${reason}`),
      );
    if (causes.some((cause) => !told.has(cause)))
      process.stderr.write(explanationText(answers, clock.now(), columnsOf(process.stderr)));
    for (const cause of causes) told.add(cause);
  }
}
