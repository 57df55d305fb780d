/** Public API of `operator/in-pod/`: what a member does in its pod besides serving. */
export { findHome } from "./copied-volume.ts";
export { followMembers } from "./follow-members.ts";
export { RestoreFollower } from "./follow-restore.ts";
export { followSettings } from "./follow-settings.ts";
export { keepTenants } from "./keep-tenants.ts";
export { readMemberSource } from "./member-source.ts";
export { TEXT_BYTES_MAX, openMounted } from "./mounted.ts";
export { prepareMember } from "./prepare-member.ts";
export { rereadMember, settingsFileOf } from "./reread-member.ts";
