import { X509Certificate } from 'node:crypto';
import { mapYielding } from '../../util/async/eventLoopYielder';

/** Returns each certificate in PEM text, with uniform line breaks so that equal certificates are equal strings. */
export function splitCertificates(text: string): string[] {
  return [...text.matchAll(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g)].map(([, body = '']) => {
    const lines = body.replace(/\s+/g, '').replace(/.{1,64}/g, '$&\n');
    return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  });
}

/**
 * Omits the expired certificates, because a TLS library can choose one instead of its renewal. BoringSSL, which desktop VS Code
 * uses, takes the first authority with the issuer's name. OpenSSL prefers a trusted one to the renewal that the server sends.
 */
export async function omitExpired(certificates: Iterable<string>): Promise<string[]> {
  return (await mapYielding(certificates, (certificate) => (isExpired(certificate) ? [] : [certificate]))).flat();
}

/** Omits the expired certificates of a PEM file. Keeps them if it has no other, so that the error names the expiry. */
export async function omitExpiredFromBundle(bundle: string): Promise<string> {
  const certificates = splitCertificates(bundle);
  const current = await omitExpired(certificates);
  return current.length === 0 || current.length === certificates.length ? bundle : current.join('');
}

function isExpired(certificate: string): boolean {
  try {
    return Date.parse(new X509Certificate(certificate).validTo) < Date.now();
  } catch {
    // The TLS library ignores a malformed certificate.
    return false;
  }
}
