// Images as those of PostgreSQL, Redis and nginx are made: their entry points start as root, give
// the data to their user, and continue as that user.
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { TestImage } from './test-images.ts';

/** The shell would take its own, which can't do this. */
const SETPRIV = '/usr/bin/setpriv';

/** Programs that a machine lacks for them; Debian's packages are redis-server and nginx-light. */
export const OFFICIAL_PROGRAMS = ['/usr/bin/redis-server', '/usr/sbin/nginx', '/bin/busybox'];

export const redis: TestImage = {
  programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli', SETPRIV],
  files: {
    '/data/.keep': '',
    '/usr/local/bin/docker-entrypoint.sh': `#!/bin/sh
set -e
if [ "$1" = redis-server ] && [ "$(id -u)" = 0 ]; then
  find . ! -user redis -exec chown redis {} +
  exec ${SETPRIV} --reuid=redis --regid=redis --clear-groups -- "$0" "$@"
fi
exec "$@"
`,
  },
  config: [
    ['entrypoint', 'docker-entrypoint.sh'],
    ['cmd', 'redis-server'],
    ['workingdir', '/data'],
    ['volume', '/data'],
    ['exposedports', '6379/tcp'],
  ],
};

export const nginx: TestImage = {
  programs: ['/usr/sbin/nginx'],
  files: {
    '/usr/share/nginx/html/index.html': 'welcome\n',
    '/var/lib/nginx/.keep': '',
    '/var/log/nginx/.keep': '',
    '/run/.keep': '',
    '/etc/nginx/nginx.conf': `user nginx;
events {}
error_log /dev/stderr notice;
http {
  access_log /dev/stdout;
  server { listen 80; root /usr/share/nginx/html; }
}
`,
  },
  config: [
    ['cmd', 'nginx'],
    ['cmd', '-g'],
    ['cmd', 'daemon off;'],
    ['stopsignal', 'SIGQUIT'],
  ],
};

/** Of the npm package that the demo uses, too. */
export function postgres(): TestImage {
  const require = createRequire(import.meta.url);
  const entry = require.resolve(`@embedded-postgres/linux-${process.arch}`);
  const native = join(dirname(entry), '..', 'native');
  return {
    programs: [SETPRIV],
    librariesOf: [join(native, 'bin', 'postgres'), join(native, 'bin', 'initdb')],
    folders: { '/opt/postgresql': native },
    files: {
      '/var/lib/postgresql/.keep': '',
      '/usr/local/bin/docker-entrypoint.sh': `#!/bin/sh
set -e
if [ "$1" = postgres ] && [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA" /var/run/postgresql
  chmod 700 "$PGDATA"
  find "$PGDATA" /var/run/postgresql ! -user postgres -exec chown postgres {} +
  exec ${SETPRIV} --reuid=postgres --regid=postgres --init-groups -- "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" >/tmp/password
  initdb --username=postgres --auth=scram-sha-256 --pwfile=/tmp/password --no-sync
fi
exec "$@"
`,
    },
    config: [
      ['entrypoint', 'docker-entrypoint.sh'],
      ['cmd', 'postgres'],
      ['env', 'PATH=/opt/postgresql/bin:/usr/local/bin:/usr/bin:/bin'],
      ['env', 'LD_LIBRARY_PATH=/opt/postgresql/lib'],
      ['env', 'PGDATA=/var/lib/postgresql/data'],
      ['env', 'LANG=C'],
      ['volume', '/var/lib/postgresql/data'],
      ['stopsignal', 'SIGINT'],
    ],
  };
}
