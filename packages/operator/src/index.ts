export { tiupErrors } from "./errors/tiup-errors.ts";
export { lockFile } from "./home/file-lock.ts";
export { sha256Of } from "./home/files.ts";
export { isVersion } from "./home/version.ts";
export { editMirror, initMirror, isMirror } from "./mirror/editor.ts";
export { writeInstaller } from "./mirror/installer.ts";
export { localPlatform } from "./mirror/repository.ts";
