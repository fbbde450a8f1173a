// The host alias with which a copy makes the original's names unreachable.
import { isJsonObject } from '../../core/api/meta/object.ts';

/** A TCP connection to the broadcast address fails at once, and sends no packet. */
export const NOWHERE = '255.255.255.255';

export const isBlockingAlias = (value: unknown) => isJsonObject(value) && value['ip'] === NOWHERE;
