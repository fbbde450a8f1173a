import { describe, expect, test } from 'vitest';
import { claimTemplates } from '../random-database.ts';
import { IMAGES } from '../random-set.ts';
import { run } from '../run.ts';
import { quorumScenario, type Scenario } from '../scenario.ts';
import { OFFLINE_STORIES, type RecordedStory } from './offline-stories.ts';
import { spreadTemplate } from './random-quorum-set.ts';

function scenarioOf({ machines, spec, steps }: RecordedStory): Scenario {
  const drawn = quorumScenario(1);
  const common = {
    serviceName: 'db',
    selector: { matchLabels: { app: 'db' } },
    template: spreadTemplate(IMAGES[0]),
    volumeClaimTemplates: claimTemplates('1Gi'),
  };
  return {
    ...drawn,
    ...machines,
    sets: [{ ...drawn.sets[0]!, spec: { ...common, ...spec } }],
    steps: steps.map(([atMs, name, pick, strength, durationMs], index) => ({
      index,
      atMs,
      name,
      pick,
      strength,
      durationMs,
    })),
  };
}

describe.each(Object.entries(OFFLINE_STORIES))('%s', (_title, story) => {
  test('with the offline member', async () => {
    expect((await run(scenarioOf(story))).violation).toBeUndefined();
  });

  test.each([0, 1])('with one member fewer instead, from the ordinal %i', async (start) => {
    const spec = { ...story.spec, replicas: story.spec.replicas! - 1, ordinals: { start } };
    expect((await run(scenarioOf({ ...story, spec }))).violation).toBeUndefined();
  });
});
