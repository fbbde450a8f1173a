// The context and types that all handlers share.
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../../core/api/generated/types.ts';
import type { KindRules, RuleContext } from '../../../core/api/kind-rules.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Random } from '../../../core/base/random.ts';
import type { Store } from '../../storage/store.ts';
import type { AdmissionSettings } from '../admission/admission-settings.ts';
import type { ApiRequest, ApiResponse } from '../api-request.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { CustomResources } from '../custom-resources/custom-registry.ts';
import type { NodeDialer } from '../dialers.ts';
import type { TokenReviewer } from '../identity/authentication.ts';
import type { ServiceAccountTokenIssuer } from '../identity/service-account-tokens.ts';
import type { ContinueTokenExpiry } from '../registry/expire-continue-tokens.ts';
import type { ServiceAllocator } from '../registry/service-allocator.ts';
import type { RequestInfo } from '../request-info.ts';
import type { WebhookClient } from '../webhooks/webhook-client.ts';

/** The part of the issuer that makes tokens (API-707). */
export type TokenIssuer = Pick<ServiceAccountTokenIssuer, 'audiences' | 'issue'>;

/** The other control plane components, under upstream's names. */
export type ComponentName = 'controller-manager' | 'scheduler';

type BoundPolicy = readonly [ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding];

export interface HandlerContext {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly ruleSettings: Omit<RuleContext, 'now' | 'requestor'>;
  readonly serviceAllocator: ServiceAllocator;
  readonly dialNode: NodeDialer;
  readonly authorizer: Authorizer;
  readonly webhooks: WebhookClient;
  readonly customResources: CustomResources;
  readonly reviewToken: TokenReviewer;
  /** The components that run beside this API server. */
  readonly components: ReadonlySet<ComponentName>;
  /** The enforcer of NetworkPolicies, if any. `obstacle` reports why it cannot enforce them. */
  readonly policies?: { obstacle(): string | undefined } | undefined;
  /** If absent, upstream's defaults apply. */
  readonly admission?: AdmissionSettings | undefined;
  /** A validating policy for the resource that is built into the server instead of stored. */
  readonly builtInPolicy?: ((resource: ResourceDefinition) => BoundPolicy | undefined) | undefined;
  /**
   * The pause between marking an object as deleted and removing it, if it has no grace period.
   * Default: no pause.
   */
  readonly removalDelayMs?: number | undefined;
  /** Absent: `serviceaccounts/token` answers 503. */
  readonly tokenIssuer: TokenIssuer | undefined;
  /** If absent, paginated lists continue for as long as the store has their revision. */
  readonly pages: Pick<ContinueTokenExpiry, 'oldestRevision'> | undefined;
}

/** A request that has been routed and authorized. */
export interface ResourceRequest {
  readonly request: ApiRequest;
  readonly info: RequestInfo;
  readonly resource: ResourceDefinition;
  readonly rules: KindRules;
}

export type Handler = (
  context: HandlerContext,
  request: ResourceRequest,
) => Promise<ApiResponse> | ApiResponse;

/** Builds the rule context with the current time. Pass `requestor` for a create. */
export function ruleContextAt(
  { clock, ruleSettings }: HandlerContext,
  requestor?: RuleContext['requestor'],
): RuleContext {
  const { featureGates, emulatedVersion } = ruleSettings;
  return { featureGates, emulatedVersion, now: formatTime(clock.now()), requestor };
}
