// Notices that the cluster's CRD is older than the controller. The API server then silently drops
// the fields that the CRD lacks, including the records that say which members must run
// `hooks.leave`. The schema is read from the OpenAPI document, which needs no permission.
import type { CustomResourceDefinition, JSONSchemaProps } from '../../core/api/generated/types.ts';
import { findCondition, removeCondition, setCondition } from '../../core/api/meta/conditions.ts';
import type { AnySet, AnySetCondition } from '../../core/api/ordinal/any-set.ts';
import { sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import { unlessAborted } from '../../core/client/abort.ts';
import type { Client } from '../../core/client/client.ts';
import type { EventRecorder } from '../../core/client/controller-context.ts';
import { OUTDATED } from './plan/outdated-crd.ts';
import type { Plan, PlanStage } from './plan/snapshot.ts';

/** An outdated CRD is read more often, because somebody is probably about to replace it. */
const PERIOD_MS = { current: 60_000, outdated: 10_000 };
/** The first syncs wait for the schema at most this long. */
const ANSWER_MS_MAX = 10_000;
const NAMED_FIELDS_MAX = 5;

interface DefinitionCheckOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
  /** The CRD of this build. */
  readonly expected: CustomResourceDefinition;
  readonly onChange: () => void;
}

type ServedSchema = JSONSchemaProps & {
  readonly 'x-kubernetes-group-version-kind'?: readonly { readonly kind: string }[];
};

const removesMembers = ({ step, tasks }: PlanStage) =>
  tasks.length > 0 && (step === 'condemned' || step === 'condemned-claims');

export class DefinitionCheck implements Runnable {
  readonly #options: DefinitionCheckOptions;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  #reading: Promise<void> | undefined;
  /** The paths of the fields that the cluster's CRD lacks, such as `status.rollout`. */
  #missing: readonly string[] = [];
  #readError = '';

  constructor(options: DefinitionCheckOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    await this.#refresh();
    this.#running ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  /**
   * Adds the condition to the plan's status, or removes it. While the status cannot be stored in
   * full, a set with `hooks.leave` removes no member.
   */
  async restrict(set: AnySet, plan: Plan): Promise<Plan> {
    const hasLeave = set.spec?.hooks?.leave !== undefined;
    // A removal cannot be undone, so it does not rely on a schema that may be a minute old.
    if (hasLeave && this.#missing.length === 0 && plan.stages.some(removesMembers))
      await this.#refresh();
    const { status } = plan;
    if (this.#missing.length === 0) {
      if (!findCondition(status.conditions, OUTDATED)) return plan;
      const conditions = [...removeCondition(status.conditions, OUTDATED)];
      return { ...plan, status: { ...status, conditions } };
    }
    const isHeld = hasLeave && this.#missing.some((path) => path.startsWith('status'));
    const reported = { ...status, conditions: this.#report(set, plan, isHeld) };
    if (!isHeld || !plan.stages.some(removesMembers)) return { ...plan, status: reported };
    return {
      ...plan,
      stages: plan.stages.filter((stage) => !removesMembers(stage)),
      status: { ...reported, leavingMembers: set.status?.leavingMembers },
    };
  }

  #report(set: AnySet, { status }: Plan, isHeld: boolean): AnySetCondition[] {
    const { clock, recorder } = this.#options;
    const held = isHeld ? '; until then no member is removed, so that none misses hooks.leave' : '';
    const message = `${this.#message()}${held}`;
    const stored = findCondition(set.status?.conditions, OUTDATED);
    if (stored?.message !== message) recorder.event(set, 'Warning', { reason: OUTDATED, message });
    const condition = { ...stored, type: OUTDATED, status: 'True', reason: OUTDATED, message };
    return [...setCondition(status.conditions, condition, formatTime(clock.now()))];
  }

  #message(): string {
    const named = this.#missing.slice(0, NAMED_FIELDS_MAX).join(', ');
    const more = this.#missing.length - NAMED_FIELDS_MAX;
    return (
      `the CRD ${this.#options.expected.metadata.name} is older than the controller, so the API ` +
      `server drops ${named}${more > 0 ? ` and ${more} more fields` : ''}; apply the whole ` +
      "output of `ordinal install` of the controller's version, or upgrade the Helm chart"
    );
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const periodMs = this.#missing.length > 0 ? PERIOD_MS.outdated : PERIOD_MS.current;
      await sleep(this.#options.clock, periodMs, signal);
      if (!signal.aborted) await this.#refresh();
    }
  }

  #refresh(): Promise<void> {
    return (this.#reading ??= this.#compare().finally(() => (this.#reading = undefined)));
  }

  /** Never throws. If the schema cannot be read, the last result stays. */
  async #compare(): Promise<void> {
    const { expected, logger, onChange } = this.#options;
    try {
      const wanted = expected.spec.versions[0]?.schema?.openAPIV3Schema ?? {};
      const missing = missingFields(wanted, await this.#read());
      this.#readError = '';
      if (missing.join() === this.#missing.join()) return;
      this.#missing = missing;
      if (missing.length > 0) logger.error(this.#message());
      onChange();
    } catch (thrown) {
      const error = errorMessage(thrown);
      if (error === this.#readError || this.#stopping.signal.aborted) return;
      this.#readError = error;
      logger.warn('cannot check whether the CRD is as new as the controller', { error });
    }
  }

  async #read(): Promise<JSONSchemaProps> {
    const { client, clock, expected } = this.#options;
    const { group, versions, names } = expected.spec;
    const path = `/openapi/v3/apis/${group}/${versions[0]?.name}`;
    const request = new AbortController();
    const timer = clock.schedule(ANSWER_MS_MAX, () => request.abort(new Error('no answer')));
    try {
      const answer = client.transport.request({ method: 'GET', path, signal: request.signal });
      const { components } = (await unlessAborted(answer, this.#stopping.signal)) as {
        components?: { schemas?: Record<string, ServedSchema> };
      };
      const served = Object.values(components?.schemas ?? {}).find((schema) =>
        schema['x-kubernetes-group-version-kind']?.some(({ kind }) => kind === names.kind),
      );
      if (!served) throw new Error(`${path} has no schema for ${names.kind}`);
      return served;
    } finally {
      timer.cancel();
      request.abort();
    }
  }
}

/** The paths of the fields that `wanted` has, and that a server with the schema `served` prunes. */
function missingFields(wanted: JSONSchemaProps, served: JSONSchemaProps, path = ''): string[] {
  const elements = (['items', 'additionalProperties'] as const).flatMap((key) => {
    const ours = wanted[key];
    const theirs = served[key];
    if (typeof ours !== 'object' || typeof theirs !== 'object') return [];
    return missingFields(ours as JSONSchemaProps, theirs as JSONSchemaProps, path);
  });
  const members = Object.entries(wanted.properties ?? {}).flatMap(([name, ours]) => {
    const theirs = served.properties?.[name];
    if (theirs) return missingFields(ours, theirs, `${path}${name}.`);
    return served['x-kubernetes-preserve-unknown-fields'] ? [] : [`${path}${name}`];
  });
  return [...elements, ...members];
}
