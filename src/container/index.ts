/** Public API of `container/`: sets a server up as ZooKeeper's container images do. */
export { choiceOf, chooseImage, isUsualFile } from "./choose-image.ts";
export { dropRoot } from "./drop-root.ts";
export { type ImageName } from "./image.ts";
export { isGeneratedFile, prepareContainer, prepareForCommand } from "./prepare.ts";
export { protectRoot } from "./protect-root.ts";
export { notePort } from "./run-folder.ts";
