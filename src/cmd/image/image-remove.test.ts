import { expect, test } from 'vitest';
import { podThatNeedsImage } from './image-remove.ts';

const one = 'docker.io/library/app:1';
const other = 'docker.io/library/app:latest';
const image = { id: `sha256:${'a'.repeat(64)}`, references: [one, other] };
const byTag = { pod: 'default/by-tag', image: 'app:1' };
const plain = { pod: 'default/plain', image: 'app' };

test('podThatNeedsImage() returns a pod that refers to the image by the name that is being removed', () => {
  const users = [byTag, plain];
  expect(podThatNeedsImage({ image, reference: one }, users)).toBe(byTag.pod);
  expect(podThatNeedsImage({ image, reference: other }, users)).toBe(plain.pod);
});

test('podThatNeedsImage() returns nothing if pods refer to the image by a name that remains', () => {
  expect(podThatNeedsImage({ image, reference: other }, [byTag])).toBeUndefined();
  expect(podThatNeedsImage({ image, reference: image.id }, [byTag])).toBe(byTag.pod);
  const last = { ...image, references: [other] };
  expect(podThatNeedsImage({ image: last, reference: other }, [byTag])).toBe(byTag.pod);
});
