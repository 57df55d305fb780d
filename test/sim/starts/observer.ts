/** Starts are observed like an administrator's mistakes. */
export { installObserver } from "../mistakes/observer.ts";
