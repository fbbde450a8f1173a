// Has the Redis servers of one container save the keys that are only in their memory, and waits.
import { nameOf } from '../../../core/api/meta/object.ts';
import { poll } from '../../../core/client/poll.ts';
import { locateContainerPath } from '../../catalog/plan/data/data-directories.ts';
import { isBelow } from '../../catalog/plan/data/data-paths.ts';
import {
  keepsWritesInMemory,
  neverSaves,
  savesOnPvc,
} from '../../catalog/plan/data/persistence.ts';
import { imageFamilyOf } from '../../catalog/plan/families.ts';
import { type Obstacle, type SaveOutcome, type SaveRequest, type SaveResult } from '../save.ts';
import {
  decideSave,
  FAILED,
  flushesItsDump,
  hasFailedToSave,
  obstacleOnDisk,
  type ServerFacts,
} from './decide-save.ts';
import { logShowsFailedSave } from './read-save-log.ts';
import {
  lookAtContainer,
  lookAtDisk,
  withNamedFiles,
  type ContainerLook,
  type RedisContainer,
  type ServerProcess,
} from './redis-container.ts';
import { openSession, type Answer, type NoSession, type RedisSession } from './redis-session.ts';
import {
  hasSavePointsIn,
  showsServerCommand,
  valuesOf,
  type SettingSources,
} from './server-settings.ts';

type Saving = SaveRequest & RedisContainer;

const HOOK_REMEDY = 'Let a hook save its keys, as with --before';
const PASSWORD_PLACE = "the password into the container's variable REDISCLI_AUTH";
/** `--before` needs a shell, so a container without one has other remedies. */
const UNASKED: Record<NoSession, Obstacle & { readonly withoutShell: string }> = {
  'no-process': {
    cause: 'its process cannot be examined',
    remedy: HOOK_REMEDY,
    withoutShell: 'Put `sh` into its PATH',
  },
  'no-client': {
    cause: 'its container has no redis-cli',
    remedy: HOOK_REMEDY,
    withoutShell: 'Use an image with redis-cli',
  },
  'no-answer': {
    cause: 'it does not answer `INFO`',
    remedy: HOOK_REMEDY,
    withoutShell: 'Name its port with --port in its arguments',
  },
  'no-login': {
    cause: 'none of its settings has a password that it accepts',
    remedy: `${HOOK_REMEDY}, or put ${PASSWORD_PLACE}`,
    withoutShell: `Put ${PASSWORD_PLACE}`,
  },
};
const UNREACHABLE: SaveOutcome = {
  is: 'unasked',
  cause: 'no command could be run in its container',
  remedy: 'Check that its node responds, and that you have the permission for pods/exec',
  isUnseen: true,
};
const STORED: SaveOutcome = { is: 'stored' };
const REFUSED: SaveOutcome = {
  is: 'unsaved',
  cause: 'it refuses `BGSAVE`',
  remedy: 'Let a user in its settings run that command',
};

/** Returns a result for each server, and throws only if the operation is aborted. */
export async function saveKeys(given: SaveRequest): Promise<SaveResult[]> {
  const look = await lookAtContainer(given);
  if (!look) return [{ outcome: UNREACHABLE }];
  const servers = look.servers.filter(({ getsSignal }) => !given.stop || !getsSignal);
  if (servers.length === 0) return [];
  const request = { ...given, isBare: look.isBare };
  const sources = await withNamedFiles(request, look.sources);
  const results: SaveResult[] = [];
  for (const process of servers) {
    const session = await openSession(request, { process, sources });
    const found = { look, process, sources };
    results.push(
      typeof session === 'string'
        ? await unaskedServer(request, found, session)
        : await saveServer(request, found, session),
    );
  }
  return results;
}

interface FoundServer {
  readonly look: ContainerLook;
  readonly process: ServerProcess;
  readonly sources: SettingSources;
}

const directoryOf = ({ process, sources }: FoundServer) =>
  process.directory || valuesOf('dir', sources).find((path) => path.startsWith('/'));

const firstMountOf = ({ realMounts }: ContainerLook) => [...realMounts.values()][0] ?? '/';

async function unaskedServer(
  request: Saving,
  found: FoundServer,
  why: NoSession,
): Promise<SaveResult> {
  const { look, process, sources } = found;
  const { cause, remedy, withoutShell } = UNASKED[why];
  const outcome: SaveOutcome = {
    is: 'unasked',
    cause,
    remedy: look.hasShell ? remedy : withoutShell,
    ...(look.isBare && { isUnseen: true }),
  };
  const [directory, [file]] = [directoryOf(found), valuesOf('dbfilename', sources)];
  const isStored = directory
    ? placeOf(`${directory}/${file ?? 'dump.rdb'}`, look, request) === 'stored-pvc'
    : savesOnPvc(request.server);
  if (!isStored || !isSavingOn(request, sources) || !process.getsSignal) return { outcome };
  const place = { directory: directory ?? firstMountOf(look), file, process, user: look.user };
  const obstacle = (await logShowsFailedSave(request))
    ? FAILED
    : obstacleOnDisk(await lookAtDisk(request, place));
  if (!obstacle) return { outcome, savesOnStop: true };
  return {
    outcome: { ...outcome, cause: `${cause}, and ${obstacle.cause}`, remedy: obstacle.remedy },
  };
}

/** Neither the manifests nor the files in the container turn the save points off. */
function isSavingOn({ server }: Saving, sources: SettingSources): boolean {
  const written = hasSavePointsIn(sources);
  return !neverSaves(server) && written !== false && written !== null;
}

async function saveServer(
  request: Saving,
  found: FoundServer,
  session: RedisSession,
): Promise<SaveResult> {
  const { look, process, sources } = found;
  const { info, config } = session.first;
  if ((info.get('redis_mode') ?? info.get('server_mode')) === 'sentinel')
    return { outcome: { is: 'skipped' } };
  const directory = config.get('dir') ?? directoryOf(found) ?? firstMountOf(look);
  const file = config.get('dbfilename');
  const hasSavePoints = config.has('save')
    ? config.get('save') !== ''
    : await readSavePoints(request, session);
  const disk = await lookAtDisk(request, { directory, file, process, user: look.user });
  const place = placeOf(`${directory}/${file ?? ''}`, look, request);
  // After `CONFIG SET` alone, a restarted or restored server ignores its append-only file.
  const hasAppendOnlyFile = info.get('aof_enabled') === '1' && !keepsWritesInMemory(request.server);
  const facts = { info, hasAppendOnlyFile, hasSavePoints, place, ...disk };
  if (request.stop) return await saveLast(session, request, facts);
  const decision = decideSave(facts);
  const outcome = decision === 'save' ? await save(session, request) : decision;
  if (outcome === REFUSED || outcome.is === 'unasked') {
    const maySave = hasSavePoints ? !neverSaves(request.server) : isSavingOn(request, sources);
    return { outcome, savesOnStop: process.getsSignal && maySave && !obstacleOnDisk(disk, info) };
  }
  const needsFlush = decision === 'save' && outcome.is === 'stored' && !flushesItsDump(info);
  return { outcome, needsFlush };
}

const UNPAUSED: SaveOutcome = {
  is: 'unsaved',
  cause: 'it refuses `CLIENT PAUSE`, which keeps clients from writing after its last save',
  remedy: 'Let a user in its settings run that command, which needs Redis 6.2 or later',
};

/** No write is acknowledged after this save has begun, so it does not matter how the pod ends. */
async function saveLast(
  session: RedisSession,
  request: Saving,
  facts: ServerFacts,
): Promise<SaveResult> {
  const { pauseMs, isTrial } = request.stop!;
  // Clients may write until the pause begins, so it does not count that nothing has changed.
  const changed = new Map([...facts.info, ['rdb_changes_since_last_save', '1']]);
  const expected = decideSave({ ...facts, info: changed });
  if (expected !== 'save') return { outcome: expected };
  // A paused replica would no longer apply what its primary sends.
  const isPrimary = facts.info.get('role') !== 'slave';
  const pause = isPrimary ? [`CLIENT PAUSE ${isTrial ? 0 : pauseMs} WRITE`] : [];
  const resume = async () =>
    isPrimary && !isTrial && (await session.send(['CLIENT UNPAUSE'], new AbortController().signal));
  let outcome: SaveOutcome = UNPAUSED;
  try {
    const paused = await session.send(pause);
    if (!paused || paused.replies.startsWith('ERROR')) return { outcome };
    const decision = isTrial ? STORED : decideSave({ ...facts, info: paused.info });
    // Each question about the save renews the pause.
    const send = (commands: readonly string[]) => session.send([...pause, ...commands]);
    outcome = decision === 'save' ? await save({ ...session, send }, request) : decision;
    return { outcome, resume };
  } finally {
    if (outcome.is !== 'stored') await resume();
  }
}

async function readSavePoints(
  request: Saving,
  { first: { info }, sources: given }: RedisSession,
): Promise<boolean | undefined> {
  const file = info.get('config_file');
  const sources = file ? await withNamedFiles(request, given, [file]) : given;
  if (file && !sources.files.has(file)) return undefined;
  const written = hasSavePointsIn(sources);
  if (written !== undefined) return written ?? undefined;
  const { container, database } = request.server;
  const isStock = !container.command && imageFamilyOf(container.image, database) === 'official';
  // Before Redis 6.2, a configuration file without `save` turned the default save points off.
  const hasDefault = !file || !/^([0-5]\.|6\.0\.)/.test(info.get('redis_version') ?? '');
  return isStock || showsServerCommand(sources) ? hasDefault : undefined;
}

function placeOf(
  realPath: string,
  { realMounts }: ContainerLook,
  { server, claims, excludedPathsOf }: Saving,
): ServerFacts['place'] {
  const [mount = '', real = ''] = [...realMounts].find(([, path]) => isBelow(realPath, path)) ?? [];
  const { volume, inner = '' } = locateContainerPath(mount + realPath.slice(real.length), server);
  const disk = server.workload.disks.find((one) => one.volume === volume);
  if (!disk) return 'no-pvc';
  const claim = claims.find((one) => disk.claims.includes(nameOf(one)));
  const isStored = claim && !excludedPathsOf(claim).some((path) => isBelow(inner, `/${path}`));
  return isStored ? 'stored-pvc' : 'excluded';
}

/** A server has one child at a time, be it for a dump, a rewrite, a module or a slot migration. */
const HAS_CHILD = /already in progress|child process is active/;

const unsaved = (cause: string, remedy: string): SaveOutcome => ({ is: 'unsaved', cause, remedy });

/** A save that has begun earlier may lack keys, so this waits for it, and then starts its own. */
async function save(session: RedisSession, request: Saving): Promise<SaveOutcome> {
  let started: Answer | undefined;
  const step = async (): Promise<SaveOutcome | undefined> => {
    const answer = await session.send(started ? [] : ['BGSAVE']);
    if (!answer) return undefined;
    const field = (name: string) =>
      [session.first, started, answer].map((at) => at?.info.get(name));
    const [runBefore, , runNow] = field('run_id');
    if (runBefore !== runNow)
      return unsaved('it has restarted during the save', 'See its log, and its memory limit');
    const { replies, info } = answer;
    if (replies.includes('saving started')) started = answer;
    const [, savedAtStart, savedNow] = field('rdb_last_save_time');
    if (started && savedNow !== savedAtStart) return STORED;
    if (HAS_CHILD.test(replies) || info.get('rdb_bgsave_in_progress') === '1') return undefined;
    if (hasFailedToSave(info)) return FAILED;
    return started ? STORED : REFUSED;
  };
  const { last } = await poll(step, (outcome) => outcome !== undefined, request);
  return last ?? unsaved('its save has not finished in time', 'Raise --timeout');
}
