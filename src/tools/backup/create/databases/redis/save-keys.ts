// Has the Redis servers of one container save the keys that are only in their memory, and waits.
import type { PersistentVolumeClaim } from '../../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../../core/api/meta/object.ts';
import { poll } from '../../../../../core/client/poll.ts';
import { locateContainerPath } from '../../../../catalog/plan/data/data-directories.ts';
import { isBelow } from '../../../../catalog/plan/data/data-paths.ts';
import { keepsWritesInMemory } from '../../../../catalog/plan/data/persistence.ts';
import { imageFamilyOf } from '../../../../catalog/plan/families.ts';
import { excludedPaths } from '../../../format/exclusions.ts';
import {
  decideSave,
  flushesItsDump,
  type Obstacle,
  type SaveOutcome,
  type ServerFacts,
} from './decide-save.ts';
import {
  lookAtContainer,
  lookAtDisk,
  withNamedFiles,
  type ContainerLook,
  type RedisContainer,
  type ServerProcess,
} from './redis-container.ts';
import { openSession, type Answer, type NoSession, type RedisSession } from './redis-session.ts';
import { hasSavePointsIn, showsServerCommand, valuesOf } from './server-settings.ts';

export interface SaveRequest extends RedisContainer {
  /** The PVCs whose data the backup stores. */
  readonly claims: readonly PersistentVolumeClaim[];
  readonly timeoutMs: number;
}

export interface SaveResult {
  readonly outcome: SaveOutcome;
  /**
   * Has the server save and exit. Present if it depends on a save when it stops, and is not
   * process 1, so that the kubelet's signal may never reach it.
   */
  readonly shutDown?: (signal: AbortSignal) => Promise<unknown>;
  /** It has just saved, and the disk may still have the earlier dump under that name. */
  readonly needsFlush?: boolean;
}

const HOOK_REMEDY = 'Let a hook save its keys, as with --before';
const UNASKED: Record<NoSession | 'no-shell', Obstacle> = {
  'no-shell': {
    cause: 'no shell could be run in its container',
    remedy: HOOK_REMEDY,
    isUnseen: true,
  },
  'no-client': { cause: 'its container has no redis-cli', remedy: HOOK_REMEDY },
  'no-answer': { cause: 'it does not answer `INFO`', remedy: HOOK_REMEDY },
  'no-login': {
    cause: 'none of its settings has a password that it accepts',
    remedy: `${HOOK_REMEDY}, or put the password into the container's variable REDISCLI_AUTH`,
  },
};

/** Returns a result for each server, and throws only if the operation is aborted. */
export async function saveKeys(request: SaveRequest): Promise<SaveResult[]> {
  const look = await lookAtContainer(request);
  if (!look) return [{ outcome: { is: 'unasked', ...UNASKED['no-shell'] } }];
  if (look.servers.length === 0) return [];
  const sources = await withNamedFiles(request, look.sources);
  const results: SaveResult[] = [];
  for (const process of look.servers) {
    const session = await openSession(request, { process, sources });
    if (typeof session === 'string')
      results.push({ outcome: { is: 'unasked', ...UNASKED[session] } });
    else results.push(await saveServer(request, { look, process, session }));
  }
  return results;
}

interface AskedServer {
  readonly look: ContainerLook;
  readonly process: ServerProcess;
  readonly session: RedisSession;
}

async function saveServer(request: SaveRequest, asked: AskedServer): Promise<SaveResult> {
  const { look, process, session } = asked;
  const { info, config } = session.first;
  if ((info.get('redis_mode') ?? info.get('server_mode')) === 'sentinel')
    return { outcome: { is: 'skipped' } };
  const [firstMount = '/'] = look.realMounts.values();
  const named = valuesOf('dir', session.sources).find((path) => path.startsWith('/'));
  const directory = config.get('dir') ?? (process.directory || (named ?? firstMount));
  const file = config.get('dbfilename');
  const hasSavePoints = config.has('save')
    ? config.get('save') !== ''
    : await readSavePoints(request, session);
  const disk = await lookAtDisk(request, { directory, file, process, user: look.user });
  const place = placeOf(`${directory}/${file ?? ''}`, look, request);
  // After `CONFIG SET` alone, a restarted or restored server ignores its append-only file.
  const hasAppendOnlyFile = info.get('aof_enabled') === '1' && !keepsWritesInMemory(request.server);
  const decision = decideSave({ info, hasAppendOnlyFile, hasSavePoints, place, ...disk });
  const outcome = decision === 'save' ? await save(session, request) : decision;
  const mayMissSignal = outcome.is === 'stored' && !hasAppendOnlyFile && process.pid !== 1;
  const needsFlush = decision === 'save' && outcome.is === 'stored' && !flushesItsDump(info);
  if (!mayMissSignal) return { outcome, needsFlush };
  return { outcome, needsFlush, shutDown: (signal) => session.send(['SHUTDOWN'], signal) };
}

async function readSavePoints(
  request: SaveRequest,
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
  { server, claims }: SaveRequest,
): ServerFacts['place'] {
  const [mount = '', real = ''] = [...realMounts].find(([, path]) => isBelow(realPath, path)) ?? [];
  const { volume, inner = '' } = locateContainerPath(mount + realPath.slice(real.length), server);
  const disk = server.workload.disks.find((one) => one.volume === volume);
  if (!disk) return 'no-pvc';
  const claim = claims.find((one) => disk.claims.includes(nameOf(one)));
  const isStored = claim && !excludedPaths(claim).some((path) => isBelow(inner, `/${path}`));
  return isStored ? 'stored-pvc' : 'excluded';
}

const isBusy = ({ info }: Answer) =>
  info.get('rdb_bgsave_in_progress') === '1' || info.get('aof_rewrite_in_progress') === '1';

const unsaved = (cause: string, remedy: string): SaveOutcome => ({ is: 'unsaved', cause, remedy });

/** A save that has begun earlier may lack keys, so this waits for it, and then starts its own. */
async function save(session: RedisSession, request: SaveRequest): Promise<SaveOutcome> {
  let started: Answer | undefined;
  const step = async (): Promise<SaveOutcome | undefined> => {
    const answer = await session.send(started ? [] : ['BGSAVE']);
    if (!answer) return undefined;
    const field = (name: string) =>
      [session.first, started, answer].map((at) => at?.info.get(name));
    const [runBefore, , runNow] = field('run_id');
    if (runBefore !== runNow)
      return unsaved('it has restarted during the save', 'See its log, and its memory limit');
    if (answer.hasStartedSave) started = answer;
    const [, savedAtStart, savedNow] = field('rdb_last_save_time');
    if (started && savedNow !== savedAtStart) return { is: 'stored' };
    if (isBusy(answer)) return undefined;
    if (answer.info.get('rdb_last_bgsave_status') !== 'ok') {
      const remedy = 'It may refuse writes until a save succeeds, so see its log for the cause';
      return unsaved('its save has failed', remedy);
    }
    return started
      ? { is: 'stored' }
      : unsaved('it refuses `BGSAVE`', 'Let a user in its settings run that command');
  };
  const { last } = await poll(step, (outcome) => outcome !== undefined, request);
  return last ?? unsaved('its save has not finished in time', 'Raise --timeout');
}
