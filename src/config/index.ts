/** Public API of `config/`: a server's settings, read from the text of its files. */
export { checkSettings, findSettingProblems } from "./checks/check-settings.ts";
export { findDataFolders, isFolder } from "./checks/did-you-mean.ts";
export { describeIgnored } from "./checks/ignored-settings.ts";
export { mayProtect } from "./syntax/find-setting.ts";
export { admitsAnonymous, admitsWithoutCertificate } from "./checks/client-access.ts";
export type { ClientAccess } from "./checks/client-access.ts";
export { findUnsafeSettings } from "./checks/unsafe-settings.ts";
export { loadClientConfig, type ClientTls } from "./client-config.ts";
export { checkClientScripts } from "./client-scripts.ts";
export { ConfigError } from "./config-error.ts";
export type { ConfigSource } from "./config-source.ts";
export { generalWarning, seriousWarnings } from "./config-warning.ts";
export type { ConfigWarning, WarningCode } from "./config-warning.ts";
export { describeConfigKeys } from "./describe-config-keys.ts";
export { FOUR_LETTER_WORDS, parseFourLetterWords } from "./four-letter-words.ts";
export { CONFIG_KEYS } from "./keys/config-keys.ts";
export { compareProperties } from "./launch/compare-properties.ts";
export { propertiesOfProcess } from "./launch/process-properties.ts";
export type { FailedSubstitution } from "./launch/failed-commands.ts";
export { ENV_SCRIPTS, type LauncherResult } from "./launch/launch-scripts.ts";
export type { Variables } from "./launch/launch-variables.ts";
export { findStrayProperties, readLaunch } from "./launch/read-launch.ts";
export type { ConnectionThrottleSettings, LiveSettings, SessionWeights } from "./live-settings.ts";
export { loadAsItsServer, loadFile, type Launch } from "./load-file.ts";
export { loadServerConfig } from "./load-server-config.ts";
export { readTextFile } from "./read-text-file.ts";
export { advertisedAddressOf } from "./members/advertised-addresses.ts";
export { quorumConfigOf } from "./members/quorum-config-of.ts";
export {
  recoveredMainFile,
  recoveredMembership,
  recoveredVersion,
  type Survivor,
} from "./members/recovered-config.ts";
export type { MetricsConfig, MntrFormat } from "./metrics-config.ts";
export { parseServerConfig } from "./parse-server-config.ts";
export type { AdminConfig, RequestLimitSettings, ServerConfig } from "./parse-server-config.ts";
export { readReportedProperties, readReportedSettings } from "./reported-settings.ts";
export {
  OPERATOR_DIGEST_ALGORITHM,
  OPERATOR_DIGEST_KEYS,
  type AuthSettings,
} from "./security/auth-settings.ts";
export { parseDiskEncryption, type DiskEncryption } from "./security/disk-encryption.ts";
export { parseGuestSettings, type GuestSettings } from "./security/guest-settings.ts";
export type { IdentityLimits, LimitRule, Limits } from "./security/identity-limits.ts";
export type { KerberosSettings } from "./security/kerberos-settings.ts";
export { KEY_SET, parseKeySet } from "./security/key-set.ts";
export { findLoginFiles } from "./security/login-files.ts";
export type {
  FileSetting,
  HttpsSettings,
  QuorumTlsSettings,
  StoreSettings,
  TlsSettings,
} from "./security/port-tls.ts";
export { applyPrincipalRules } from "./security/principal-rules.ts";
export type {
  QuorumDigest,
  QuorumKerberos,
  QuorumSaslSettings,
} from "./security/quorum-sasl-settings.ts";
export { parseQuorumTls } from "./security/quorum-tls-settings.ts";
export { describeRevocation, describeTenants } from "./security/describe-tenants.ts";
export { findRevocations, withoutSecrets, type Revocation } from "./security/describe-tenants.ts";
export { TenantPaths } from "./security/tenant-paths.ts";
export { ruleOfTenant, rulesOfFile, shortHash, withTenantRules } from "./security/tenancy-rules.ts";
export { closedCopies, findCopy, loginsOf } from "./security/tenancy-rules.ts";
export type { FormerPath, LoginRule, TenancyRules, TenantRule } from "./security/tenancy-rules.ts";
export { baseRevision, formatTenancy } from "./security/format-tenants.ts";
export { LOGIN_ACCESS, tenantOfUser, userOfLogin } from "./security/tenants.ts";
export { MISSING_TENANTS, parseLogin, parseTenancy } from "./security/tenants.ts";
export type { FurtherLogin, Tenancy, Tenant } from "./security/tenants.ts";
export type { KeySource, KeysUrl, TokenSettings } from "./security/token-settings.ts";
export { isSecretSetting, showEntry } from "./shown-entries.ts";
export { decodeProperties } from "./syntax/decode-properties.ts";
export { editProperties } from "./syntax/edit-properties.ts";
export { readJvmFlags } from "./syntax/jvm-flags.ts";
export { parseProperties } from "./syntax/properties.ts";
export { FILE_KEY as JAAS_KEY, jaasPathOf } from "./security/sasl-settings.ts";
export { SESSION_KEY_FILE_KEY, SESSION_PASSWORDS_KEY } from "./keys/config-keys-encryption.ts";
export { TENANTS_KEY } from "./keys/config-keys-identities.ts";
