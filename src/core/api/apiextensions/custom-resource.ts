// What a custom resource has that built-in ones lack. It is made of its definition by
// custom-kind.ts.
import type {
  CustomResourceColumnDefinition,
  CustomResourceDefinition,
  CustomResourceSubresourceScale,
  WebhookConversion,
} from '../generated/types.ts';
import type { KindRules } from '../kind-rules.ts';
import type { TypeSchema } from '../meta/apply/type-schema.ts';
import type { KubernetesObject } from '../meta/object.ts';
import type { Schema } from './structural-schema.ts';

/** The part of a resource that only a custom one has. */
export interface CustomKind {
  /** What all this was made of. */
  readonly definition: CustomResourceDefinition;
  readonly listKind: string;
  readonly schema: Schema;
  readonly rules: KindRules;
  readonly columns: readonly CustomResourceColumnDefinition[];
  /** Paths that field selectors may use, without the first dot. */
  readonly selectable: readonly string[];
  readonly scale: CustomResourceSubresourceScale | undefined;
  readonly applySchema: TypeSchema;
  /** All that the definition has, of which objects may have owners (API-641). */
  readonly apiVersions: ReadonlySet<string>;
  /** The definition is being deleted: there are no new objects. */
  readonly isEnding: boolean;
  /** Said with every reply of a version that is deprecated (API-114). */
  readonly deprecation: string | undefined;
  /** Set when objects are converted by a webhook, from and to the stored version. */
  readonly conversion: WebhookConversion | undefined;
  /** `group/version` in which objects are stored. */
  readonly storedVersion: string;
  /** A stored object as this version shows it; the object itself when it is that already. */
  fromStored(object: KubernetesObject): KubernetesObject;
  /** An object of this version as it is stored. */
  toStored(object: KubernetesObject): KubernetesObject;
}
