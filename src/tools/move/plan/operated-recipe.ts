// The advice for an operator's database, which cannot be moved member by member.
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';

/** Our operators stop a database and keep its data, so that a backup has its last write. */
export const operatedMoveAdvice = (kind: string, group: string | undefined) =>
  group === DATABASES_GROUP
    ? `stop the ${kind} with \`stopped: true\`, back it up, restore it in the target cluster, and start it there; docs/guides/move.md#moving-a-mongodb-or-a-cassandra has the commands`
    : `copy the ${kind} with \`ordinal backup\` and \`ordinal restore\``;
