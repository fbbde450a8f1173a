// Fields that take one of a few words: facts of the reference's schemas that the generated type
// model lacks. OpenAPI tells them; what is refused is decided by the rules of each kind.
import table from '../../../core/api/generated/field-schemas.json' with { type: 'json' };

/** The words that a field (`PodSpec.restartPolicy`) takes, sorted; others take any text. */
export const enumValues: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(table.enums),
);
