import { expect, test } from 'vitest';
import { substituteValue } from './substitute.ts';

const VALUES = new Map([
  ['APP', 'my-app-db'],
  ['PORT', '80'],
  ['EMPTY', ''],
]);

test.each([
  ['${APP}.${NONE}x', 'my-app-db.x'],
  ['${NONE:=1Gi}', '1Gi'],
  ['${EMPTY:-${APP}}', 'my-app-db'],
  ['$${APP} $APP', '${APP} $APP'],
  ['${APP:3:3}', 'app'],
  ['${APP/-/_} ${APP//-/_}', 'my_app-db my_app_db'],
  ['${APP#*-} ${APP##*-} ${APP%-*} ${APP%%-*}', 'app-db db my-app my'],
  ['${APP^} ${APP^^}', 'My-app-db MY-APP-DB'],
  ['${PORT}', 80],
  ['a: ${PORT}', 'a: 80'],
])('Flux makes of %s the value %s', (text, value) => {
  expect(substituteValue(text, (name) => VALUES.get(name))).toBe(value);
});
