// Reads an amount of memory from a part of a spec that the API server does not validate.
import { parseQuantity, quantityToNumber } from '../../core/api/meta/quantity.ts';

/** Returns undefined for anything that is not a quantity, such as `8GB`. */
export function memoryBytes(memory: string | number | undefined): number | undefined {
  try {
    return quantityToNumber(parseQuantity(String(memory)));
  } catch {
    return undefined;
  }
}
