// The examples that `--help` shows below the options of each command.
import type { Command } from 'commander';
import { VERSION } from '../core/base/version.ts';

/** The key is the command without `ordinal`. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  check: [
    'ordinal check -f manifests/',
    'ordinal check --chart ./chart --values prod.yaml --previous ./chart-1.2',
    'ordinal check -f redis.yaml --workload redis --html report.html',
  ],
  lint: [
    'ordinal lint',
    'ordinal lint --since HEAD~1 apps/shop',
    'ordinal lint --chart ./chart --values prod.yaml',
    'ordinal lint --chart shop/db --version 2.0.0 --previous-version 1.4.2 --release db',
    'ordinal lint --chart ./chart --values new.yaml --previous-values old.yaml --release db',
    'ordinal lint -f new/ --previous old/ --output markdown',
  ],
  up: [
    'ordinal up --detach',
    'ordinal up --detach --name two --nodes 3',
    'ordinal up --detach --name copy --from seeded.checkpoint',
  ],
  down: ['ordinal down', 'ordinal down --name two --wipe'],
  save: ['ordinal save seeded.checkpoint', 'ordinal save --images seeded.checkpoint'],
  reset: ['ordinal reset --to seeded.checkpoint'],
  status: ['ordinal status --output json'],
  ls: ['ordinal ls'],
  get: [
    'ordinal get sts,pods,pvc',
    'ordinal get pod web-0 -o yaml',
    'ordinal get pods -l app=nginx -w',
  ],
  delete: [
    'ordinal delete pod web-0',
    'ordinal delete -f web.yaml',
    'ordinal delete pvc -l app=nginx',
  ],
  scale: ['ordinal scale sts/web --replicas 5'],
  exec: ['ordinal exec web-0 -- hostname', 'ordinal exec -it web-0 -- sh'],
  logs: [
    'ordinal logs web-0 --previous',
    'ordinal logs -l app=nginx --follow',
    'ordinal logs --follow --tail 100',
  ],
  run: ['ordinal run -- getent hosts pg-0.pg', 'ordinal run -- psql -h ADDRESS -U postgres'],
  kubeconfig: ['ordinal kubeconfig --name two >two.yaml'],
  doctor: ['ordinal doctor', 'ordinal doctor --apparmor | sudo sh'],
  image: ['ordinal image load app.tar', 'ordinal image controller'],
  'image ls': ['ordinal image ls --output json'],
  'image pull': ['ordinal image pull postgres:17'],
  'image load': ['ordinal image load app:dev', 'docker save app:dev | ordinal image load -'],
  'image rm': ['ordinal image rm app:dev'],
  'image prune': ['ordinal image prune --all'],
  'image controller': [
    `ordinal image controller --tag registry.example.com/ordinal:${VERSION} --push`,
  ],
  container: ['ordinal container build'],
  'container build': ['ordinal container build --in podman --tag ordinal-cluster:dev'],
  'container serve': ['ordinal container serve --hand-out nobody'],
  audit: ['ordinal audit', 'ordinal audit -n shop --max-age 2h --output json'],
  apply: ['ordinal apply -f web.yaml --wait', 'ordinal example web | ordinal apply -f -'],
  why: ['ordinal why', 'ordinal why sts/web', 'ordinal why pod/web-0 --to svc/db:5432'],
  watch: ['ordinal watch sts/web'],
  plan: ['ordinal plan -f web.yaml', 'ordinal plan --release db --chart ./chart'],
  ui: ['ordinal ui --context staging -n shop'],
  df: ['ordinal df --all-namespaces'],
  adopt: ['ordinal adopt sts/web', 'ordinal adopt oset/web'],
  rollout: ['ordinal rollout status oset/db', 'ordinal rollout undo oset/db'],
  'rollout status': ['ordinal rollout status oset/db --timeout 10m'],
  'rollout history': ['ordinal rollout history oset/db --revision 3'],
  'rollout undo': ['ordinal rollout undo oset/db --to-revision 3 --wait'],
  'rollout restart': ['ordinal rollout restart oset/db --wait'],
  'rollout pause': ['ordinal rollout pause oset/db'],
  'rollout resume': ['ordinal rollout resume oset/db'],
  backup: [
    'ordinal backup /mnt/backups sts/web',
    'ordinal backup s3://bucket/prod oset/db --recipients-file keys.txt --keep 7',
  ],
  'backup list': [
    'ordinal backup list /mnt/backups',
    'ordinal backup list /mnt/backups sts/web --max-age 26h --output json',
  ],
  'backup verify': [`ordinal backup verify /mnt/backups sts/web --run 'test -s /data/index.html'`],
  'backup files': ['ordinal backup files /mnt/backups sts/web'],
  'backup extract': [
    'ordinal backup extract /mnt/backups sts/web --to out --path data-web-0/index.html',
  ],
  'backup release': ['ordinal backup release /mnt/backups/20260301T023000.000Z-shop.web'],
  'backup prune': ['ordinal backup prune /mnt/backups --keep-within 30d --dry-run'],
  restore: [
    'ordinal restore /mnt/backups sts/web',
    'ordinal restore /mnt/backups ingress/front -n shop',
    'ordinal restore /mnt/backups sts/web --in-place --dry-run',
    'ordinal restore /mnt/backups sts/web --new-namespace rehearsal --isolated',
    'ordinal restore /mnt/backups sts/web -n prod --new-namespace staging --in-place',
    'ordinal restore --abort sts/web',
  ],
  expand: [
    'ordinal expand sts/db 20Gi',
    'ordinal expand sts/db 5Gi --volume wal --dry-run',
    'ordinal expand pvc/uploads 100Gi -n shop',
  ],
  reassign: [
    'ordinal reassign pvc/data --to data-db-0',
    'ordinal reassign pv/pvc-4f1c --to data-db-0',
  ],
  move: [
    'ordinal move release/shop --to other --at-once --dry-run',
    'ordinal move release/shop --to other --at-once',
    'ordinal move sts/web --to other',
  ],
  link: ['ordinal link other --namespaces shop', 'ordinal link other --remove'],
  install: [`ordinal install --image registry.example.com/ordinal:${VERSION} | kubectl apply -f -`],
  uninstall: ['ordinal uninstall --context staging'],
  controller: ['ordinal controller --kinds ordinalset --leader-elect'],
  integration: ['ordinal integration argocd'],
  'integration kustomize': ['ordinal integration kustomize components/ordinal'],
  'integration helm': ['ordinal integration helm ordinal-helm-plugin'],
  'integration backup': [
    'ordinal integration backup s3://bucket/shop oset/db --image IMAGE --s3-secret s3',
    'ordinal integration backup restic:s3:https://HOST/bucket/prod -A --image IMAGE --restic-secret restic',
  ],
  'integration argocd': ['ordinal integration argocd >health.yaml'],
  'integration prometheus': ['ordinal integration prometheus --operator | kubectl apply -f -'],
  'post-render': ['helm template db ./chart | ordinal post-render'],
  break: ['ordinal break node/ordinal-1 --cut', 'ordinal break pvc/data-web-1 --full'],
  heal: ['ordinal heal node/ordinal-1', 'ordinal heal'],
  example: ['ordinal example nginx | kubectl apply -f -'],
  learn: ['ordinal learn', 'ordinal learn --terminal --step 3'],
  operator: ['ordinal operator new message-queue'],
  'operator new': ['ordinal operator new message-queue --group example.com'],
  envtest: ['KUBEBUILDER_ASSETS=$(ordinal envtest) go test ./...'],
  completion: ['ordinal completion fish | source'],
};

/** Adds the examples to the help of all commands below `parent`. */
export function addExamples(parent: Command, prefix = ''): void {
  for (const command of parent.commands) {
    const path = `${prefix}${command.name()}`;
    const lines = EXAMPLES[path]?.map((example) => `  ${example}`);
    if (lines) command.addHelpText('after', ['', 'Examples:', ...lines].join('\n'));
    addExamples(command, `${path} `);
  }
}
