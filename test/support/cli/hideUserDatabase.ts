/** A preload that makes Node.js behave as it does under a user ID that has no entry in the user database. */
import os from 'node:os';

function fail(syscall: string): never {
  const error = new Error(`A system error occurred: ${syscall} returned ENOENT (no such file or directory)`);
  throw Object.assign(error, { code: 'ERR_SYSTEM_ERROR', syscall });
}

os.homedir = () => process.env['HOME'] ?? fail('uv_os_homedir');
os.userInfo = () => fail('uv_os_get_passwd');
