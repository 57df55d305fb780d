/** Public API of `container/`: sets a server up as ZooKeeper's container images do. */
export { chooseImage } from "./choose-image.ts";
export { IMAGE_NAMES, type ImageName } from "./image.ts";
export { prepareContainer } from "./prepare.ts";
export { protectRoot } from "./protect-root.ts";
