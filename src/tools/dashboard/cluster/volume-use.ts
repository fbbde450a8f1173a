// Which volumes are unused, as `ordinal audit` answers it. The cache shows which PVCs no workload
// mounts. Only those need an audit, which also knows the operators and the backup tools.
import {
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { qualifiedResource } from '../../../core/api/meta/status-error.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Inventory } from '../../audit/plan/inventory.ts';
import {
  CLAIM_USER_RESOURCES,
  isLeftByMove,
  isUsed,
  releasedVolumesIn,
  usersOf,
  volumesOf,
  type Volume,
} from '../../audit/plan/volume.ts';
import type { AuditReport, Finding } from '../../audit/report/report.ts';
import type { Ref } from '../protocol.ts';
import type { ClusterCache } from './cluster-cache.ts';

/** An audit also reads objects that are not watched, so its answer is kept only this long. */
const KEPT_MS = 30_000;
/** After an audit, the next one waits for this multiple of the time that it took. */
const PAUSE_FACTOR = 4;
const NOT_KNOWN = 'It is not known which volumes are unused while the cluster is unreachable.';

function inventoryOf(cache: ClusterCache, namespace = ''): Inventory {
  const lists = cache.all
    .filter(({ resource }) => resource.kind !== 'Event')
    .map((kind) => [qualifiedResource(kind.resource), kind.list(namespace)] as const);
  const objects = new Map<string, readonly KubernetesObject[]>(lists);
  return { objects, usage: new Map(), gaps: [], namespace: cache.kinds.pods.namespace };
}

const isIdle = (volume: Volume) => !isUsed(volume) || isLeftByMove(volume);

/** The workloads and pods that need the PVC now. */
export function usersOfClaim(cache: ClusterCache, { namespace, name }: Ref): string[] {
  const volume = volumesOf(inventoryOf(cache, namespace)).find(
    ({ claim }) => nameOf(claim) === name,
  );
  return volume && !isIdle(volume) ? usersOf(volume) : [];
}

/** What the audit says about a PVC that nothing mounts. Without a finding, it is not unused. */
export interface Verdict {
  readonly finding: (Finding & { readonly reason?: string }) | undefined;
  /** The audit could not read all workloads. */
  readonly isUnknown: boolean;
}

export interface VolumeFacts {
  readonly volumes: readonly (Volume & {
    readonly isIdle: boolean;
    readonly verdict: Verdict | undefined;
  })[];
  readonly released: ReturnType<typeof releasedVolumesIn>;
  /** Why a verdict is missing, if one is. */
  readonly unknown: string | undefined;
}

/** Audits one namespace, or all. */
type Audit = (namespace: string | undefined) => Promise<AuditReport>;

export class VolumeUse {
  readonly #tools: { cache: ClusterCache; clock: Clock; audit: Audit };
  /** By the UID of the PVC. */
  #verdicts = new Map<string, Verdict>();
  #failure: string | undefined;
  #last = { asked: '', atMs: -Infinity, nextMs: -Infinity };

  constructor(tools: { cache: ClusterCache; clock: Clock; audit: Audit }) {
    this.#tools = tools;
  }

  /** Starts an audit in the background if one is due, and the cache reports a change at its end. */
  read(): VolumeFacts {
    const inventory = inventoryOf(this.#tools.cache);
    const volumes = volumesOf(inventory).map((volume) => {
      const idle = isIdle(volume);
      if (!idle) this.#verdicts.delete(uidOf(volume.claim));
      return { ...volume, isIdle: idle, verdict: this.#verdicts.get(uidOf(volume.claim)) };
    });
    const idle = volumes.filter((volume) => volume.isIdle);
    // The failure of an audit must not outlast the outage that has caused it.
    const isLost = this.#tools.cache.lost !== undefined;
    if (isLost) this.#failure = undefined;
    else if (idle.length > 0) void this.#auditIfDue(idle.map(({ claim }) => claim));
    const unknown = idle.some(({ verdict }) => !verdict)
      ? (this.#failure ?? (isLost ? NOT_KNOWN : 'The audit is checking which volumes are unused.'))
      : idle.some(({ verdict }) => verdict?.isUnknown)
        ? 'Not all workloads can be read, so it is not known which volumes are unused.'
        : undefined;
    return { volumes, released: releasedVolumesIn(inventory), unknown };
  }

  async #auditIfDue(claims: readonly KubernetesObject[]): Promise<void> {
    const { cache, clock, audit } = this.#tools;
    const atMs = monotonicMs(clock);
    const asked = claims.map(({ metadata }) => metadata.resourceVersion).join();
    const isAnswered =
      this.#failure !== undefined || claims.every((claim) => this.#verdicts.has(uidOf(claim)));
    const isCurrent = isAnswered && asked === this.#last.asked && atMs - this.#last.atMs < KEPT_MS;
    if (isCurrent || atMs < this.#last.nextMs) return;
    this.#last = { asked, atMs, nextMs: Infinity };
    const [namespace, ...others] = new Set(claims.map(namespaceOf));
    try {
      this.#verdicts = verdictsOf(claims, await audit(others.length === 0 ? namespace : undefined));
      this.#failure = undefined;
    } catch (error) {
      this.#verdicts.clear();
      this.#failure = `It is not known which volumes are unused: ${errorMessage(error)}`;
    }
    const endMs = monotonicMs(clock);
    this.#last = { asked, atMs: endMs, nextMs: endMs + PAUSE_FACTOR * (endMs - atMs) };
    cache.changed();
  }
}

function verdictsOf(
  claims: readonly KubernetesObject[],
  report: AuditReport,
): Map<string, Verdict> {
  const isUnknown = report.notExamined.some(({ resource }) =>
    CLAIM_USER_RESOURCES.includes(resource),
  );
  const findings = new Map<string, Verdict['finding']>(
    [...report.findings, ...report.accepted]
      .filter(({ rule }) => rule === 'pvc-unused')
      .flatMap((finding) =>
        [finding, ...(finding.others ?? [])].map(
          ({ namespace, object }) => [`${namespace}/${object.split('/')[1]}`, finding] as const,
        ),
      ),
  );
  return new Map(
    claims.map((claim) => [uidOf(claim), { finding: findings.get(keyOf(claim)), isUnknown }]),
  );
}
