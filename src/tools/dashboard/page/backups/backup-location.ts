// The location of backups that the user has last entered. It is kept for the browser tab, and not
// in the address, because a location may contain a password.
import { signal } from '@preact/signals';

const KEY = 'backup-location';

export const backupLocation = signal(sessionStorage.getItem(KEY) ?? 'backups/');

export function chooseBackupLocation(location: string): void {
  backupLocation.value = location;
  sessionStorage.setItem(KEY, location);
}
