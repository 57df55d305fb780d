/** Public API of `operator/tenants/`: the claims of tenants on Kubernetes. */
export { TenantController } from "./tenant-controller.ts";
