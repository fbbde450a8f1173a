// The reply of subresources that return only a success Status (API-330).
import { asSynthesizedObject, type ObjectResponse } from '../../api-request.ts';

/** A Success Status with the code of a create. */
export function createdStatus(warnings: readonly string[]): ObjectResponse {
  const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 };
  return {
    kind: 'object',
    code: 201,
    resource: undefined,
    subresource: '',
    stored: asSynthesizedObject(status),
    warnings,
  };
}
