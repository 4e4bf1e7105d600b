import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { promisify } from 'node:util';

const programOptions = { timeout: 15_000, maxBuffer: 16 * 1024 * 1024, windowsHide: true };
const macSecurityProgram = '/usr/bin/security';
/** Script that prints the root certificates of the user, which include those of the computer. */
const windowsScript =
  'Get-ChildItem Cert:\\CurrentUser\\Root | ForEach-Object { ' +
  "'-----BEGIN CERTIFICATE-----'; [Convert]::ToBase64String($_.RawData, 1); '-----END CERTIFICATE-----' }";

/** Returns whether the operating system keeps its certificate authorities in a store instead of PEM files. */
export function hasPlatformStore(): boolean {
  return process.platform === 'darwin' || process.platform === 'win32';
}

/** Returns the trusted certificates in the store of macOS or Windows, or none if the store cannot be read. */
export async function readPlatformAuthorities(): Promise<string[]> {
  if (!hasPlatformStore()) return [];
  try {
    // Available from Node 22.15.
    const { getCACertificates } = tls as { getCACertificates?: (type: 'system') => string[] };
    if (getCACertificates !== undefined) return getCACertificates('system').flatMap(splitCertificates);
    return process.platform === 'darwin' ? await readKeychains() : await readWindowsRoots();
  } catch {
    return [];
  }
}

/** Returns each certificate in PEM text, with uniform line breaks so that equal certificates are equal strings. */
export function splitCertificates(text: string): string[] {
  return [...text.matchAll(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g)].map(([, body = '']) => {
    const lines = body.replace(/\s+/g, '').replace(/.{1,64}/g, '$&\n');
    return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  });
}

async function readWindowsRoots(): Promise<string[]> {
  const windows = process.env['SystemRoot'] ?? 'C:\\Windows';
  const program = join(windows, 'System32', 'WindowsPowerShell', 'v1.0', 'powershell.exe');
  return splitCertificates(await runProgram(program, ['-NoProfile', '-NonInteractive', '-Command', windowsScript]));
}

/** Returns the authorities in the keychains that macOS trusts. A keychain also holds certificates that it does not. */
async function readKeychains(): Promise<string[]> {
  const certificates = splitCertificates(await runProgram(macSecurityProgram, ['find-certificate', '-a', '-p']));
  const folder = await mkdtemp(join(tmpdir(), 'jetstream-backup-'));
  const file = join(folder, 'authority.pem');
  const trusted: string[] = [];
  for (const certificate of new Set(certificates)) {
    try {
      if (!new X509Certificate(certificate).ca) continue;
      await writeFile(file, certificate);
      await runProgram(macSecurityProgram, ['verify-cert', '-c', file, '-p', 'basic', '-l', '-L']);
      trusted.push(certificate);
    } catch {
      // The certificate is malformed or not trusted.
    }
  }
  await rm(folder, { recursive: true, force: true });
  return trusted;
}

async function runProgram(program: string, args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, programOptions)).stdout;
}
