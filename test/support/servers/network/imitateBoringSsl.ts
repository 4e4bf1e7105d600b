import assert from 'node:assert/strict';
import tls from 'node:tls';

/** The algorithms of `kVerifySignatureAlgorithms` in BoringSSL. */
const defaultSignatures = [
  'ecdsa_secp256r1_sha256',
  'ecdsa_secp384r1_sha384',
  'rsa_pkcs1_sha1',
  ...[256, 384, 512].flatMap((bits) => [`rsa_pss_rsae_sha${bits}`, `rsa_pkcs1_sha${bits}`]),
];
const knownSignatures = [...defaultSignatures, 'ecdsa_secp521r1_sha512', 'ed25519'];

/**
 * Gives this thread the signature algorithms of Electron's TLS library, and returns a function that undoes that.
 *
 * @param version The version of OpenSSL that the process reports.
 */
export function imitateBoringSsl(version = '0.0.0'): () => void {
  const { createSecureContext } = tls;
  const { openssl } = process.versions;
  Object.defineProperty(process.versions, 'openssl', { value: version });
  tls.createSecureContext = ({ sigalgs = defaultSignatures.join(':'), ...options } = {}) => {
    for (const name of sigalgs.split(':')) assert.ok(knownSignatures.includes(name), `BoringSSL rejects ${name}`);
    return createSecureContext({ ...options, sigalgs });
  };
  return () => {
    Object.defineProperty(process.versions, 'openssl', { value: openssl });
    tls.createSecureContext = createSecureContext;
  };
}
