// The error that ends a run at an invalid manifest. It has the details with which the caller looks
// up the line of the invalid value.
import { OrdinalError } from '../../core/base/errors.ts';
import type { InvalidManifest } from './plan/invalid-manifest.ts';

export class InvalidManifestError extends OrdinalError {
  readonly invalid: InvalidManifest;
  readonly isOfPrevious: boolean;

  constructor(invalid: InvalidManifest, { isOfPrevious }: { isOfPrevious: boolean }) {
    super('ORD_MANIFEST', invalid.message);
    this.invalid = invalid;
    this.isOfPrevious = isOfPrevious;
  }
}
