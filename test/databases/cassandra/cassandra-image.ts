// Real Cassandra from its jars, in an image that is laid out as the official one: the same user,
// paths and variables, an entry point that runs what it is given, `cassandra -f` and `nodetool`.
import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { TestImages } from '../../e2e/support/test-images.ts';

const run = promisify(execFile);
const said = (program: string) => spawnSync(program, ['--version'], { encoding: 'utf8' }).stdout;

/** Why there can be no such image. */
export function noCassandra(): string | undefined {
  if (!said('jlink')?.startsWith('17.')) return 'there is no JDK 17 in the PATH';
  const missing = ['mvn', 'umoci', 'skopeo'].find((program) => !said(program));
  if (missing) return `there is no ${missing} in the PATH`;
  return existsSync('/bin/busybox') ? undefined : 'there is no /bin/busybox';
}

const OPENED =
  `java.io java.lang java.lang.module java.lang.ref java.lang.reflect java.math java.nio
  java.util java.util.concurrent java.util.concurrent.atomic jdk.internal.loader jdk.internal.math
  jdk.internal.misc jdk.internal.module jdk.internal.ref jdk.internal.reflect jdk.internal.util
  jdk.internal.util.jar sun.nio.ch`.split(/\s+/);
const OPTIONS = [
  ...OPENED.map((name) => `java.base/${name}`),
  'java.management.rmi/com.sun.jmx.remote.internal.rmi',
  'java.rmi/sun.rmi.registry',
  'java.rmi/sun.rmi.server',
  'jdk.management/com.sun.management.internal',
].map((name) => `--add-opens=${name}=ALL-UNNAMED`);
/** For several of them on a small machine. */
const FRUGAL = [
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  '-XX:-UsePerfData',
];
const MODULES =
  'java.se,jdk.unsupported,jdk.management,jdk.management.agent,jdk.naming.rmi,jdk.crypto.ec,jdk.net,jdk.security.auth,jdk.zipfs';
const TOOLS =
  'bash awk basename cat cp cut date df grep head mkdir mv rm sed setsid sleep stat tail touch';

const logback = (level: string) => `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%-5level %date{HH:mm:ss} %msg%n</pattern></encoder>
  </appender>
  <root level="${level}"><appender-ref ref="OUT"/></root>
</configuration>
`;
const JAVA = 'exec java @"$CASSANDRA_CONF/jvm.options" -cp "$CASSANDRA_CONF:$CASSANDRA_HOME/lib/*"';
const FILES = {
  '/etc/passwd': 'root:x:0:0::/root:/bin/sh\ncassandra:x:999:999::/home/cassandra:/bin/sh\n',
  '/etc/group': 'root:x:0:\ncassandra:x:999:\n',
  '/etc/cassandra/cassandra.yaml': '',
  '/etc/cassandra/jvm.options': [
    ...OPTIONS,
    ...FRUGAL,
    '-Dio.netty.tryReflectionSetAccessible=true',
  ].join('\n'),
  '/etc/cassandra/logback.xml': logback('INFO'),
  '/etc/cassandra/logback-tools.xml': logback('ERROR'),
  '/var/lib/cassandra/.keep': '',
  '/usr/local/bin/docker-entrypoint.sh': '#!/bin/sh\nexec "$@"\n',
  '/opt/cassandra/bin/cassandra': `#!/bin/sh
${JAVA} -javaagent:$CASSANDRA_HOME/lib/jamm-0.4.0.jar \\
  -Xms$MAX_HEAP_SIZE -Xmx$MAX_HEAP_SIZE -XX:MaxDirectMemorySize=$MAX_DIRECT_MEMORY_SIZE \\
  -Dcassandra-foreground=yes -Dcassandra.jmx.local.port=7199 -Dcassandra.storagedir=/var/lib/cassandra \\
  $JVM_EXTRA_OPTS org.apache.cassandra.service.CassandraDaemon
`,
  // The check is that of cassandra-env.sh, which nodetool reads up to version 5.0.4.
  '/opt/cassandra/bin/nodetool': `#!/bin/sh
[ -z "$MAX_HEAP_SIZE" ] || [ -n "$HEAP_NEWSIZE" ] || { echo 'HEAP_NEWSIZE is not set'; exit 1; }
${JAVA} -Xmx128m -Dlogback.configurationFile=logback-tools.xml org.apache.cassandra.tools.NodeTool "$@"
`,
};

/** The folder in which test/real/images.sh keeps its images. It outlives `npm ci`. */
const CACHE =
  process.env['ORDINAL_TEST_CACHE'] ??
  join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'ordinal-tests');

/** An archive for `ordinal image load` with `cassandra:VERSION`; it is kept for the next run. */
export async function cassandraImage(version: string): Promise<string> {
  const cache = join(CACHE, 'cassandra');
  const recipe = createHash('sha256').update(readFileSync(fileURLToPath(import.meta.url)));
  recipe.update(said('jlink'));
  const file = join(cache, `${version}-${recipe.digest('hex').slice(0, 12)}.tar`);
  if (existsSync(file)) return file;
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, 'work-'));
  try {
    const [lib, java] = await Promise.all([fetchJars(folder, version), linkJava(folder)]);
    const images = new TestImages(folder);
    await images.start();
    const jvm = join(java, 'lib/server/libjvm.so');
    const { stdout } = await run('ldd', [jvm]);
    // What the native code in the jars asks for.
    const libraries = ['libdl.so.2', 'libpthread.so.0', 'librt.so.1'].map((name) =>
      join(/=> (\S+)libc\.so/.exec(stdout)?.[1] ?? '', name),
    );
    await images.build('cassandra', {
      programs: [...TOOLS.split(' ').map((name) => `/usr/bin/${name}`), ...libraries],
      librariesOf: [join(java, 'bin/java'), jvm],
      folders: { '/opt/cassandra/lib': lib, '/opt/java/openjdk': java },
      files: FILES,
      config: [
        ['entrypoint', 'docker-entrypoint.sh'],
        ['env', 'PATH=/opt/cassandra/bin:/opt/java/openjdk/bin:/usr/local/bin:/usr/bin:/bin'],
        ['env', 'JAVA_HOME=/opt/java/openjdk'],
        ['env', 'LANG=en_US.UTF-8'],
        ['env', 'LANGUAGE=en_US:en'],
        ['env', 'LC_ALL=en_US.UTF-8'],
        ['env', `CASSANDRA_VERSION=${version}`],
        ['env', 'CASSANDRA_HOME=/opt/cassandra'],
        ['env', 'CASSANDRA_CONF=/etc/cassandra'],
        ['volume', '/var/lib/cassandra'],
      ],
    });
    renameSync(await images.save('cassandra', `cassandra:${version}`), file);
    return file;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function fetchJars(folder: string, version: string): Promise<string> {
  const names = (group: string, artifact: string) =>
    `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`;
  const dependency = `<dependency>${names('org.apache.cassandra', 'cassandra-all')}</dependency>`;
  const project = `<modelVersion>4.0.0</modelVersion>${names('test', 'test')}`;
  writeFileSync(
    join(folder, 'pom.xml'),
    `<project>${project}<dependencies>${dependency}</dependencies></project>`,
  );
  await run('mvn', ['-q', '-B', 'dependency:copy-dependencies', '-DoutputDirectory=lib'], {
    cwd: folder,
  });
  return join(folder, 'lib');
}

async function linkJava(folder: string): Promise<string> {
  const java = join(folder, 'java');
  await run('jlink', [
    '--add-modules',
    MODULES,
    '--no-header-files',
    '--no-man-pages',
    '--output',
    java,
  ]);
  await run(join(java, 'bin/java'), ['-Xshare:dump']);
  await run('chmod', ['-R', 'u+w', java]);
  return java;
}
