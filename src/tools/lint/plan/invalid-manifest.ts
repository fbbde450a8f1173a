// The error for an object with a value that the API server cannot decode.
import {
  plainMessage,
  type DecodeError,
  type ValuePath,
} from '../../../core/api/meta/decode-context.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { kindAndNameOf } from './object-names.ts';

export interface InvalidManifest {
  readonly object: KubernetesObject;
  readonly path: ValuePath;
  readonly message: string;
}

export function invalidManifest(object: KubernetesObject, error: DecodeError): InvalidManifest {
  return {
    object,
    path: error.path,
    message: `${kindAndNameOf(object)} is not valid: ${plainMessage(error)}`,
  };
}
