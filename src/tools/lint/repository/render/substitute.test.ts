import { expect, test } from 'vitest';
import { substituteValue } from './substitute.ts';

const VALUES = new Map([
  ['APP', 'my-app-db'],
  ['PORT', '80'],
  ['EMPTY', ''],
  ['COMMENT', 'a #b'],
  ['QUOTE', "it's"],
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
  ['${A:=${B:=${C:=${D:=${APP}}}}}', 'my-app-db'],
  ['${NONE:=a$$b} ${APP//-/\\/}', 'a$$b my/app/db'],
  ['${APP:1:-3} ${APP#*}', 'y-app y-app-db'],
  ['--password=${COMMENT}', '--password=a'],
  ['*.${COMMENT}', '*.a #b'],
  ['a\n${QUOTE}', "a\nit's"],
  ['${PORT}', 80],
  ['a: ${PORT}', 'a: 80'],
])("Flux's substitution turns %s into %s", (text, value) => {
  expect(substituteValue(text, (name) => VALUES.get(name))).toBe(value);
});

test.each([
  ['${a.b}', 'no valid variable'],
  ['echo ${APP[@]}', 'no valid variable'],
  ['${APP-a}', 'no valid variable'],
  ['${APP:=a', 'no valid variable'],
  ['postgres:${EMPTY}', 'no valid YAML'],
  ['a: ${QUOTE}', 'no valid YAML'],
])('Flux refuses %s', (text, reason) => {
  expect(() => substituteValue(text, (name) => VALUES.get(name))).toThrow(reason);
});
