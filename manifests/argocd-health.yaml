# Tells Argo CD the health of all kinds of Ensemble:
#   kubectl patch configmap argocd-cm -n argocd --patch-file argocd-health.yaml
# With Argo CD's chart, put the entries of `data` into the value configs.cm.
data:
  resource.customizations.health.ensemble.dev_Ensemble: |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not seen this spec yet" }
    end
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    for _, type in ipairs({ "Stalled", "Degraded" }) do
      if conditions[type] and conditions[type].status == "True" then
        return { status = "Degraded", message = conditions[type].message }
      end
    end
    local ready = conditions.Ready or { message = "" }
    if obj.spec.paused or ready.reason == "Hibernated" then
      return { status = "Suspended", message = ready.message }
    end
    if ready.status == "True" then
      return { status = "Healthy", message = ready.message }
    end
    return { status = "Progressing", message = (conditions.Progressing or ready).message }
  resource.customizations.health.ensemble.dev_EnsembleBackupStore: &phases |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not seen this spec yet" }
    end
    local health = { status = "Progressing", message = "" }
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type ~= "OrphanedArchive" then
        health.message = condition.message
      elseif condition.status == "True" and health.status == "Healthy" then
        health = { status = "Degraded", message = condition.message }
      end
      if condition.status == "True" and condition.type == "Stalled" then
        health.status = "Degraded"
      elseif condition.status == "True" and condition.type == "Ready" then
        health.status = "Healthy"
      end
    end
    if status.phase == "Suspended" or status.phase == "AwaitsConsent" then
      health.status = "Suspended"
    end
    return health
  resource.customizations.health.ensemble.dev_EnsembleBackupSchedule: *phases
  resource.customizations.health.ensemble.dev_EnsembleBackup: *phases
  resource.customizations.health.ensemble.dev_EnsembleRestore: *phases
  resource.customizations.health.ensemble.dev_EnsembleTenant: *phases
