// `ordinal up --at-login`: the cluster starts when its user logs in. `down` disables this until the
// next `up`, and `--no-at-login` disables it permanently.
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { quotedOrdinal, ENTRY_SCRIPT_PATH } from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import { homeFolder, type DataDirectory } from '../directory/data-directory.ts';
import { isOwnedBySudoCaller, rootHomeDirectory } from '../directory/sudo-caller.ts';
import { clusterLocationArguments } from './cluster-location.ts';
import { loginService, type LoginService } from './login-service.ts';

/**
 * Throws OrdinalError `ORD_AT_LOGIN` if a cluster cannot be started at login in this environment.
 */
export function assertStartsAtLogin(): void {
  if (process.env['SUDO_UID'] !== undefined && process.geteuid?.() === 0) {
    throw new OrdinalError('ORD_AT_LOGIN', 'a cluster that belongs to root cannot start at login', {
      action: 'run the command without sudo',
    });
  }
  if (process.platform === 'win32') {
    throw new OrdinalError('ORD_AT_LOGIN', 'starting at login is not supported on Windows', {
      action: `let the Task Scheduler run ${quotedOrdinal('up', '--detach')}`,
    });
  }
  const isMac = process.platform === 'darwin';
  if (isMac || !spawnSync('systemctl', ['--version'], { stdio: 'ignore' }).error) return;
  throw new OrdinalError(
    'ORD_AT_LOGIN',
    'starting at login requires systemd, which this machine does not have',
    {
      action: `let the service manager of this machine run ${quotedOrdinal('up', '--detach')}`,
    },
  );
}

/**
 * Applies `--at-login` once the server runs. A failure does not stop the server. `isWanted` is
 * undefined if the option was never given.
 */
export function applyAtLoginOption(directory: DataDirectory, isWanted: boolean | undefined): void {
  if (isWanted === false) removeLoginService(directory);
  if (isWanted !== true) return;
  try {
    if (!startAtLogin(directory)) return;
    const when = isSystemdHere() ? '' : ', once systemd is running';
    say(`the cluster will start at login${when}, until you run \`ordinal down\``);
  } catch (error) {
    say(`the cluster will not start at login: ${errorMessage(error)}`);
  }
}

/**
 * Whether a service manager runs: launchd on macOS, or systemd by the test of sd_booted(3). A
 * container may have systemd's binaries without running it.
 */
const isSystemdHere = () => process.platform === 'darwin' || existsSync('/run/systemd/system');

/**
 * Installs or updates the login service, since program paths may have changed. Returns true if it
 * is new.
 */
function startAtLogin(directory: DataDirectory): boolean {
  const service = serviceOf(directory);
  const before = readTextOrEmpty(service.path);
  if (before !== service.text) {
    mkdirSync(dirname(service.path), { recursive: true });
    writeFileSync(service.path, service.text, { mode: 0o600 });
    chmodSync(service.path, 0o600); // proxy URLs can contain passwords
    enable(service);
  }
  return before === '';
}

const say = (text: string) => printMessage(`ordinal: ${text}`);

/** Removes the login service. Returns true if there was one. */
export function removeLoginService(directory: DataDirectory): boolean {
  const service = serviceOf(directory);
  if (!existsSync(service.path)) return false;
  tellSystemd('disable', service.name);
  rmSync(linkOf(service), { force: true });
  rmSync(service.path, { force: true });
  tellSystemd('daemon-reload');
  return true;
}

function serviceOf({ root }: DataDirectory): LoginService {
  return loginService({
    platform: process.platform,
    home: isOwnedBySudoCaller(homeFolder()) ? rootHomeDirectory() : homeFolder(),
    environment: process.env,
    root,
    place: clusterLocationArguments(root),
    program: [process.execPath, ENTRY_SCRIPT_PATH],
  });
}

/** Enables the systemd unit. launchd needs no such step, because it scans its folder by itself. */
function enable(service: LoginService): void {
  if (process.platform === 'darwin') return;
  tellSystemd('daemon-reload');
  tellSystemd('enable', service.name);
  // Without a user session (over ssh or in a script), systemctl cannot reach systemd. Creating this
  // link is all that `enable` would have done.
  const link = linkOf(service);
  if (lstatSync(link, { throwIfNoEntry: false })) return;
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(service.path, link);
}

const linkOf = ({ name, path }: LoginService) => join(dirname(path), 'default.target.wants', name);

function tellSystemd(...args: readonly string[]): void {
  if (process.platform === 'darwin') return;
  spawnSync('systemctl', ['--user', ...args], { stdio: 'ignore' });
}
