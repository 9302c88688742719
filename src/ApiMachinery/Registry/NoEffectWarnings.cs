namespace Orchestrator.ApiMachinery.Registry;

/// <summary>Warnings for the built-in kinds that are stored but that nothing acts on.</summary>
static class NoEffectWarnings
{
    public static string? For(string kind) => Consequence(kind) is { } text ? $"{kind} is stored but {text}" : null;

    static string? Consequence(string kind) =>
        kind switch
        {
            "Role" or "RoleBinding" or "ClusterRole" or "ClusterRoleBinding" =>
                "not enforced: RBAC rules neither grant nor restrict access in this cluster",
            "MutatingWebhookConfiguration" or "ValidatingWebhookConfiguration" =>
                "not enforced: admission webhooks are never called",
            "ValidatingAdmissionPolicy" or "ValidatingAdmissionPolicyBinding" =>
                "not enforced: admission policies are never evaluated",
            "FlowSchema" or "PriorityLevelConfiguration" =>
                "not enforced: requests are not prioritized or limited by it",
            "RuntimeClass" => "not enforced: every pod runs with the default container runtime and its isolation",
            "ServiceAccount" => "has no effect: pods get no API token and no image pull secrets from it",
            "CustomResourceDefinition" => "has no effect: custom resources are not served from it",
            "APIService" => "has no effect: requests are not proxied to extension API servers",
            "ReplicationController" => "creates no pods; use a Deployment",
            "CertificateSigningRequest" => "has no effect: no certificate is issued for it",
            "CSIDriver" or "CSINode" or "CSIStorageCapacity" or "VolumeAttachment" or "VolumeAttributesClass" =>
                "has no effect: CSI drivers are not supported",
            "DeviceClass" or "ResourceClaim" or "ResourceClaimTemplate" or "ResourceSlice" =>
                "has no effect: dynamic resource allocation is not supported",
            "IPAddress" or "ServiceCIDR" => "has no effect: Service addresses are not allocated from it",
            _ => null,
        };
}
