// Brings the objects that have been added since a move began, such as a Helm revision.
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { MoveRecord } from '../../core/api/ordinal/move-record.ts';
import { createMissingObjects, createTargetObjects } from './bring-objects.ts';
import { bringEarlyObjects, warnOfGroupConfigs } from './group/bring-content.ts';
import { readContent, subjectOf } from './group/read-group.ts';
import { warnOfConfigs } from './move-messages.ts';
import { surveyClusters, type MoveEndpoints } from './survey.ts';

export interface MovingPart extends MoveEndpoints {
  /** The set, or the ConfigMap of the group, in the cluster `from`. */
  readonly set: AnySet;
  readonly record: MoveRecord;
}

type Warn = (message: string) => void;

async function readGroup({ from, to, name, record }: MovingPart) {
  const route = { from, to, name: subjectOf(record.group!.subject, name.namespace) };
  return { route, content: await readContent(from, route.name) };
}

/** An unfinished move can always be resumed or reversed, so a difference is only a warning. */
export async function compareObjects(part: MovingPart, warn: Warn): Promise<void> {
  if (!part.record.group) return warnOfConfigs(await surveyClusters(part, part.set), { warn });
  const { route, content } = await readGroup(part);
  await warnOfGroupConfigs(route, content, warn);
}

export async function bringNewObjects(part: MovingPart, warn: Warn): Promise<void> {
  const { release, group } = part.record;
  if (group) {
    const { route, content } = await readGroup(part);
    await warnOfGroupConfigs(route, content, warn);
    return await bringEarlyObjects(route, content, { release, warn });
  }
  const survey = await surveyClusters(part, part.set);
  warnOfConfigs(survey, { warn });
  await createTargetObjects({ ...part, release }, survey, warn);
}

/** The objects of a group that wait for the decision, such as Ingresses and autoscalers. */
export async function bringRest(part: MovingPart, warn: Warn): Promise<void> {
  const { content } = await readGroup(part);
  await createMissingObjects(part.to, content.rest, { present: [], warn });
}
