// A cluster in a real container, from outside; and its image as a service. The tests continue where
// the one before has ended: an image and a start take seconds each.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { at } from '../../support/source-files.ts';
import { describeUnless } from '../support/server.ts';
import { BASE_IMAGE, noEngine, TestEngine } from '../support/test-engine.ts';
import { until } from '../support/until.ts';

const SLOW_MS = 300_000;

let engine: TestEngine;

const example = (name: string) =>
  parse(readFileSync(new URL(`../../../examples/container/${name}`, import.meta.url), 'utf8'));

async function untilPrints(script: string, text: string): Promise<void> {
  let seen = '';
  const look = async () => {
    const { stdout, stderr } = await engine.run(script);
    seen = stdout + stderr;
    return stdout.includes(text);
  };
  await until(`${script} prints ${text}`, look, { seconds: 90, show: () => seen });
}

function saveProject(answer: string): void {
  const code = `require('http').createServer((_, r) => r.end('${answer}')).listen(process.env.PORT)`;
  writeFileSync(join(engine.home, 'my project/server.js'), code);
}

const page = 'kubectl exec web-1 -- cat /usr/share/nginx/html/index.html';
const nodePort = 'curl -sS --max-time 5 http://127.0.0.1:30080';

describeUnless(noEngine, 'a cluster in a container', () => {
  let container: string;

  beforeAll(async () => {
    engine = new TestEngine();
    await engine.start();
    mkdirSync(join(engine.home, 'my project'));
    saveProject('one');
  }, SLOW_MS);
  afterAll(() => engine.stop(), SLOW_MS);

  /** Resolves when the server has started for the given time. */
  async function killServer(starts: number): Promise<void> {
    const pid = `podman exec ${container} node -p 'require("/var/lib/ordinal/cluster/server.json").pid'`;
    await engine.sh(`podman exec ${container} sh -c "kill -9 $(${pid})"`);
    await untilPrints('ordinal logs | grep -c "is ready"', `${starts}`);
  }

  test(
    'kubectl, `ordinal run` and `ordinal backup` work from the host',
    { timeout: SLOW_MS },
    async () => {
      const up = `ordinal up --in podman --base-image ${BASE_IMAGE} --mount 'my project' --detach`;
      const ready = JSON.parse(await engine.sh(`${up} --output json`)) as { container: string };
      expect(ready).toMatchObject({ runtime: 'sandbox', engine: 'podman', context: 'ordinal' });
      expect(ready).not.toHaveProperty('pid');
      ({ container } = ready);
      await engine.sh(`ordinal example web | kubectl apply -f -
      ordinal example project | sed "s|/my/project|$PWD/my project|" | kubectl apply -f -
      kubectl rollout status statefulset/web
      kubectl exec web-1 -- sh -c 'hostname >/usr/share/nginx/html/index.html'`);
      expect(await engine.sh('ordinal run -- getent hosts web-1.nginx')).toMatch(/^10\.244\./);
      expect(await engine.sh('ordinal backup web.tar sts/web')).toMatch(/objects and [1-9]/);
      expect(await engine.sh('curl -s -X POST http://127.0.0.1:6443/kubeconfig')).toMatch(
        /does not serve its kubeconfig/,
      );
    },
  );

  test('a node port and an Ingress serve a mounted folder, including later changes to its files', async () => {
    await untilPrints(nodePort, 'one');
    saveProject('two');
    await untilPrints(nodePort, 'two');
    expect(await engine.sh('ordinal status')).toMatch(/^ports .* 127\.0\.0\.1:30080\b/m);
    await engine.sh('kubectl create ingress project --rule "/*=project:8080"');
    const told = '{.status.loadBalancer.ingress[0].ports[0].port}';
    await untilPrints(
      `curl -sS -m 5 127.0.0.1:$(kubectl get ing project -o 'jsonpath=${told}')`,
      'two',
    );
    await untilPrints('curl -sS -m 5 127.0.0.1:5001/v2/_catalog', 'repositories');
  });

  test('images can be loaded from the container runtime and from files', async () => {
    await engine.sh(`tar -C base -cf tiny.tar etc && podman import --quiet tiny.tar localhost/tiny:1
      podman save --quiet localhost/tiny:1 >saved.tar`);
    expect(await engine.sh('ordinal image load tiny:1')).toMatch(/^loaded tiny:1/);
    await engine.sh('ordinal image load saved.tar --tag other:2');
    expect(await engine.sh('ordinal image ls')).toContain('other:2');
  });

  test('webhooks of an operator on the host are called, also after a server restart', async () => {
    const [library, program] = ['index', 'program'].map((name) => at(`dist/${name}.js`));
    const code = `import { configMaps, defineOperator, webhookFor } from ${JSON.stringify(library)};
      import { runOperator } from ${JSON.stringify(program)};
      const webhooks = [webhookFor(configMaps, { matchLabels: { a: 'b' }, validate: () => 'not here' })];
      await runOperator(defineOperator({ name: 'laptop', controllers: [], webhooks }));`;
    writeFileSync(join(engine.home, 'operator.mjs'), code);
    const pid = await engine.sh('"$node" operator.mjs >operator.log 2>&1 & echo $!');
    onTestFinished(async () => {
      await engine.run(`kill ${pid}`);
    });
    const map = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'a', labels: { a: 'b' } },
    };
    const create = `echo '${JSON.stringify(map)}' | kubectl create --dry-run=server -f - 2>&1`;
    await untilPrints(create, 'denied the request: not here');
    await killServer(2);
    await untilPrints(create, 'denied the request: not here');
  });

  test('`up` with different options is refused while the cluster runs', async () => {
    const { stderr } = await engine.run('ordinal up --nodes 2 --no-mount');
    expect(stderr).toMatch(/with --nodes 1, --mount '.*my project'.*\[ORD_RUNNING\]/);
  });

  test('pods keep running when the server in the container is killed', async () => {
    await killServer(3);
    const restarts =
      "kubectl get pod web-1 -o 'jsonpath={.status.containerStatuses[0].restartCount}'";
    expect(await engine.sh(restarts)).toBe('0');
  });

  test('the cluster resumes when the container runtime restarts its killed container', async () => {
    await engine.sh(`podman kill ${container}; podman wait ${container}`);
    expect(await engine.run('ordinal status')).toMatchObject({ code: 3 });
    await untilPrints(`podman start ${container}`, container);
    await untilPrints(page, 'web-1');
    await untilPrints(nodePort, 'two');
  });

  test('data and volumes outlive the container and its image', { timeout: SLOW_MS }, async () => {
    const images = 'podman images --quiet localhost/ordinal';
    const before = await engine.sh(images);
    expect(await engine.sh('ordinal down --now; podman ps --all --quiet')).toBe(
      'ordinal stopped\n',
    );
    await engine.sh(`podman tag ${BASE_IMAGE} localhost/base:2
      ordinal up --detach --base-image localhost/base:2 --registry-port 5002`);
    // A port that is asked for is published by the engine.
    expect(await engine.sh(`podman port ${container} 6444`)).toContain('127.0.0.1:5002');
    expect(await engine.sh('curl -sSf http://localhost:5002/v2/')).toContain('{}');
    expect(await engine.sh(images)).not.toContain(before);
    await untilPrints(page, 'web-1');
  });

  test('`down --wipe` removes everything but the image, and is refused for a copy of the data directory', async () => {
    const copy = await engine.run('cp -a data/ordinal copy; ordinal down --wipe --data-dir copy');
    expect(copy.stderr).toContain('is a copy of');
    expect((await engine.run('ordinal down --now --wipe')).stderr).toContain('deleting 3 volumes');
    expect(await engine.sh('podman ps -aq; podman volume ls -q; ls data')).toBe('');
    expect(await engine.run(nodePort)).toMatchObject({ code: 7 });
  });

  /** Runs the image as an engine of CI would, and the commands of a job beside it. */
  async function asService(options: string, commands: readonly string[]): Promise<string> {
    const words = options.replace('systempaths=unconfined', 'unmask=ALL');
    const image = '"$(podman images --quiet localhost/ordinal)"';
    await engine.sh(`podman run --detach --name cluster ${words} ${image}`);
    try {
      await untilPrints('podman healthcheck run cluster && echo passed', 'passed');
      return await engine.sh(commands.join('\n'), { KUBECONFIG: 'kubeconfig' });
    } finally {
      await engine.sh('podman rm --force --volumes --time 0 cluster');
    }
  }

  test('the example for Compose starts a working cluster', async () => {
    const { cap_add, security_opt, ports, environment } = example('compose.yaml').services.cluster;
    const flags = (flag: string, values: string[]) => values.map((value) => `${flag} ${value}`);
    const options = [
      ...flags('--cap-add', cap_add),
      ...flags('--security-opt', security_opt),
      ...flags('--publish', ports),
      `--env ORDINAL_NODES=${environment.ORDINAL_NODES}`,
    ];
    const commands = ['podman exec cluster ordinal kubeconfig >kubeconfig', 'kubectl get nodes'];
    expect(await asService(options.join(' '), commands)).toContain('ordinal-1');
  });

  test('the example for GitHub starts a cluster with the sandbox runtime', async () => {
    const { services, steps } = example('github.yml').jobs.test;
    const options = `${services.cluster.options} --publish ${services.cluster.ports[0]}`;
    const commands = [
      ...steps.map(({ run }: { run: string }) => run),
      'podman exec cluster ordinal status',
    ];
    expect(await asService(options, commands)).toMatch(/ordinal-0[^]*runtime +sandbox/);
  });

  test("the GitLab example works unprivileged, through a host name that is not in the server's certificate", async () => {
    const { services, script } = example('gitlab.yml').test;
    engine.machine.hosts(`127.0.0.1 localhost ${services[0].alias}\n`);
    expect(await asService('--publish 127.0.0.1:6443:6443', script)).toContain('ordinal-0');
  });
});
