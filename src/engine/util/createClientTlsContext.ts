import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';

/** BoringSSL's default signature algorithms, with P-521 and Ed25519 added. It rejects a list with an unknown name. */
const boringSslSignatures = [
  'ecdsa_secp256r1_sha256:ecdsa_secp384r1_sha384:ecdsa_secp521r1_sha512:ed25519',
  'rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512',
  'rsa_pkcs1_sha256:rsa_pkcs1_sha384:rsa_pkcs1_sha512:rsa_pkcs1_sha1',
].join(':');

/**
 * Creates a TLS context that accepts servers with Ed25519 and P-521 certificates. Desktop VS Code uses BoringSSL, which
 * offers those signatures only on request (electron/electron#45358). OpenSSL keeps its own, longer list.
 */
export function createClientTlsContext(options: SecureContextOptions): SecureContext {
  // Node has OpenSSL 3 or later, and Electron reports BoringSSL as 0.0.0 or 1.1.1.
  const isBoringSsl = /^[01]\./.test(process.versions.openssl);
  return createSecureContext(isBoringSsl ? { ...options, sigalgs: boringSslSignatures } : options);
}
