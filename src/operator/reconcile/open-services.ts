/** Refuses a spec that would open the members to everybody outside the cluster. */
import { readAccepted, type Ensemble } from "../api/index.ts";
import { canKeepSources, exposedServices, type ExposedService } from "../desired/exposure.ts";

/**
 * Returns a sentence for each such Service. One that is open in the accepted spec may stay so, and
 * that spec therefore always passes.
 */
export function findOpenServices(ensemble: Ensemble): string[] {
  const open = openIn(ensemble);
  const { acceptedSpec, accessDefaults = false } = ensemble.status ?? {};
  // Nothing tells which Services an older ensemble had before its status was lost.
  if (open.length === 0 || (acceptedSpec === undefined && !accessDefaults)) return [];
  const before = acceptedSpec === undefined ? [] : openIn(readAccepted(ensemble));
  return open
    .filter(({ field, type }) => !before.some((one) => one.field === field && one.type === type))
    .map(
      (service) =>
        `spec.service.${service.field}: a ${service.type} Service would give anybody who reaches ` +
        `it access to the data. ${describeRemedy(ensemble, service)}`,
    );
}

export function describeRemedy(ensemble: Ensemble, { field, type }: ExposedService): string {
  const ways = [
    ...(type === "LoadBalancer" ? ["Set its loadBalancerSourceRanges"] : []),
    ...(canKeepSources(ensemble, field) ? ["Admit an ipBlock in spec.networkPolicy.clients"] : []),
    "Require client authentication, such as with spec.tls.client",
  ];
  const lower = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);
  return ways.map((way, index) => (index === 0 ? way : lower(way))).join(", or ");
}

function openIn(ensemble: Ensemble): ExposedService[] {
  return exposedServices(ensemble).filter(({ guard }) => guard === null);
}
