/** Refuses a spec that would open the members to everybody outside the cluster. */
import { readAccepted, type Ensemble } from "../api/index.ts";
import { canKeepSources, exposedServices, type ExposedService } from "../desired/exposure.ts";
import { needsClientCertificate, requiresAuthentication } from "../desired/exposure.ts";

/**
 * Returns a sentence for each such Service. One that is open in the accepted spec may stay so, and
 * that spec therefore always passes.
 */
export function findOpenServices(ensemble: Ensemble): string[] {
  return findNewlyOpen(ensemble).map(
    (service) =>
      `spec.service.${service.field}: a ${service.type} Service would give anybody who reaches ` +
      `it access to the data. ${describeRemedy(ensemble, service)}`,
  );
}

/** A Service appears at once, but members authenticate clients only after a rolling restart. */
function findNewlyOpen(ensemble: Ensemble): ExposedService[] {
  const { acceptedSpec, accessDefaults = false, replicas, updatedReplicas } = ensemble.status ?? {};
  const services = exposedServices(ensemble);
  // Nothing tells which Services an older ensemble had before its status was lost.
  if (services.length === 0 || (acceptedSpec === undefined && !accessDefaults)) return [];
  if (acceptedSpec === undefined) return services.filter(({ guard }) => guard === null);
  const accepted = readAccepted(ensemble);
  const doMembersAuthenticate = requiresAuthentication(accepted) && updatedReplicas === replicas;
  const isAccepted = ({ field, type, guard }: ExposedService): boolean =>
    exposedServices(accepted).some(
      (one) => one.field === field && one.type === type && [null, guard].includes(one.guard),
    );
  return services
    .filter(({ guard }) => guard === null || (guard === "authentication" && !doMembersAuthenticate))
    .filter((service) => !isAccepted(service));
}

export function describeRemedy(ensemble: Ensemble, { field, type }: ExposedService): string {
  const isPending =
    requiresAuthentication(ensemble) || needsClientCertificate(ensemble.spec.tls.client);
  const ways = [
    ...(type === "LoadBalancer" ? ["Set its loadBalancerSourceRanges"] : []),
    ...(canKeepSources(ensemble, field) ? ["Admit an ipBlock in spec.networkPolicy.clients"] : []),
    isPending
      ? "Leave it out until all members require authentication and the Ensemble is Ready"
      : "Require client authentication, such as with spec.tls.client",
  ];
  const lower = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);
  return ways.map((way, index) => (index === 0 ? way : lower(way))).join(", or ");
}
