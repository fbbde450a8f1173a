// Finds objects that are larger than any request that the API server accepts.
import { sizeFault } from '../../../../core/api/meta/object-size.ts';
import type { Rule } from '../change.ts';

export const objectTooLarge: Rule = ({ after }) =>
  [...after.objects.values()].flatMap((object) => {
    const fault = sizeFault(object);
    const how = 'Split the object, or put its content into an image or onto a volume.';
    if (fault === undefined) return [];
    return {
      severity: 'error',
      object,
      message: `The API server rejects it, because ${fault}.`,
      steps: [{ how }],
    } as const;
  });
