namespace Orchestrator.Model.Outcomes;

/// <summary>What we call or repeat. Different releases exchange these names.</summary>
public static class DependencyChecks
{
    /// <summary>Follows a server's name, in what its peers report about it.</summary>
    public const string ServerBlocked = " accepts no connections from other servers";

    /// <summary>Real use. The target is a host.</summary>
    public const string ImageRegistry = "image-registry",
        RegistryMirror = "registry-mirror",
        OidcKeys = "oidc-keys";

    /// <summary>About the object that registers it. The reason names its Service, if any, as NAMESPACE/NAME.</summary>
    public const string AdmissionWebhook = "admission-webhook",
        ConversionWebhook = "conversion-webhook",
        ApiService = "api-service";

    /// <summary>Tasks of the leader.</summary>
    public const string Reconcile = "reconcile",
        LeaderLoop = "leader-loop",
        RegistryCollection = "registry-collection",
        VolumeOperations = "volume-operations";

    /// <summary>Tasks of each server.</summary>
    public const string RegistryReplication = "registry-replication",
        RegistryPushes = "registry-pushes",
        RollbackImages = "rollback-images",
        Snapshots = "snapshots",
        StoreCompaction = "store-compaction",
        HistoryArchive = "history-archive",
        HistoryBackfill = "history-backfill",
        HistoryDamage = "history-damage",
        MetricsHistory = "metrics-history",
        MetricsSync = "metrics-sync",
        ServerMemory = "server-memory",
        StateSize = "state-size",
        Priorities = "priorities",
        AuditLog = "audit-log",
        SecretEncryption = "secret-encryption",
        NodeSessions = "node-sessions",
        ApiRelay = "api-relay";

    /// <summary>Overload. The targets are a user, an ingress, and none.</summary>
    public const string ApiFlood = "api-flood",
        IngressBehind = "ingress-behind",
        OldPeer = "old-peer",
        ClientConnections = "client-connections";

    /// <summary>Tasks of any machine.</summary>
    public const string CertificateRenewal = "certificate-renewal",
        ClockJump = "clock-jump",
        ClockSkew = "clock-skew",
        StateFiles = "state-files",
        AccessLog = "access-log",
        EdgeProcess = "edge-process",
        EdgeRestart = "edge-restart",
        NetworkRules = "network-rules",
        IngressNetwork = "ingress-network",
        BridgeFilter = "bridge-filter",
        LoadBalancers = "load-balancers",
        PodSupervision = "pod-supervision",
        ImageRepair = "image-repair",
        Cleanup = "cleanup",
        Measurements = "measurements",
        LogLinks = "log-links",
        LogHistory = "log-history",
        OtlpExport = "otlp-export",
        OtlpLoss = "otlp-loss",
        VolumePlugins = "volume-plugins",
        MountRecords = "mount-records",
        InternalErrors = "internal-errors";
}

/// <summary>What runs out or expires. A reason, if any, is the percentage at which the owner wants a warning.</summary>
public static class LimitChecks
{
    /// <summary>Of the reporter.</summary>
    public const string Inodes = "inodes",
        Memory = "memory",
        Conntrack = "conntrack",
        Neighbors = "neighbors",
        MachinePids = "machine-pids",
        MachineFiles = "machine-files",
        DaemonFiles = "daemon-files",
        EphemeralPorts = "ephemeral-ports",
        ApiWatches = "api-watches",
        IngressConnections = "ingress-connections";

    /// <summary>Of the cluster.</summary>
    public const string RegistryQuota = "registry-quota",
        RegistryEntries = "registry-entries",
        PodSlots = "pod-slots",
        NodeCidrs = "node-cidrs",
        ServiceIps = "service-ips",
        NodePorts = "node-ports";

    /// <summary>Of their subject.</summary>
    public const string AddressPool = "address-pool",
        Quota = "quota";

    /// <summary>In seconds of the lifetime.</summary>
    public const string MachineCertificate = "machine-certificate",
        UserCertificates = "user-certificates",
        CaBundle = "ca-bundle";
}
