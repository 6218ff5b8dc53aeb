namespace ActorCluster.Client.Messages;

internal enum PartKind
{
    Handler,
    Worker,
    Table,
    Outbox,
    Inbox,
    Spaces,
    Schedule,
}

/// <summary>Why a part of an instance has a problem, from the mildest cause on. It quotes no data, so any caller may see it.</summary>
internal enum ProblemCause
{
    /// <summary>A table checks its rows. That ends without an operator.</summary>
    Check,

    /// <summary>Some work makes no progress, such as a parked stream. Another instance would probably do no better.</summary>
    Work,

    /// <summary>From this cause on, the part does no work in this instance.</summary>
    Setup,

    Cluster,
    Database,
    Permission,

    /// <summary>Another service owns one of the part's names.</summary>
    Name,
}

internal enum InstanceStage
{
    Starting,
    Running,
    Stopping,
    Stopped,
}

/// <summary>A service's declaration that it shares names with another service, or takes them over.</summary>
/// <param name="Service">The other service.</param>
/// <param name="IsTakeover">False if both keep the names.</param>
/// <param name="Names">Groups, workflows, activities, entities, topics and schedules; empty for all.</param>
internal sealed record NameAgreement(string Service, bool IsTakeover, string[] Names);

/// <summary>Asks for the ownership of a group, a topic or a schedule.</summary>
/// <param name="Service">The service that asks.</param>
/// <param name="Agreements">The names that it shares or takes over.</param>
/// <param name="IsTrial">Whether the claim is only checked, and changes no owner.</param>
internal sealed record OwnerClaim(string Service, NameAgreement[]? Agreements = null, bool IsTrial = false)
{
    public OwnerClaim WithoutTakeovers() => this with { Agreements = Agreements?.Where(each => !each.IsTakeover).ToArray() };
}

/// <param name="Refusal">Why the service may not write there; null if it may.</param>
internal sealed record ClaimDecision(string? Refusal = null);

/// <param name="Service">The service that was meant.</param>
internal sealed record ServiceAccepted(string Service);

/// <summary>What a space remembers of a service's builds.</summary>
/// <param name="Version">0 if nothing is recorded. A request names the stored version plus one.</param>
/// <param name="History">Only this release's packages and nodes read it. Empty if nothing is recorded.</param>
/// <param name="Uses">In a response, and for the same readers: what the space's services publish and read.</param>
internal sealed record StoredContract(long Version, string History, string? Uses = null)
{
    /// <summary>The default space's contracts, for a user who has permissions only in named spaces.</summary>
    public const string PathForStrangers = "/v1/contracts";
}

/// <summary>What a service's worker says of itself when it connects.</summary>
/// <param name="Claim">Applies to all its workflows, activities and entities.</param>
/// <param name="Instance">The ID in its instance's reports.</param>
/// <param name="SilenceTimeoutMs">As in <see cref="InstanceReport"/>.</param>
internal sealed record WorkerIdentity(OwnerClaim Claim, string Instance, int Defaults, long SilenceTimeoutMs)
{
    public const long MinKeepCompletedMs = 60_000;
    public const long MaxKeepCompletedMs = 36_500 * 86_400_000L;

    /// <summary>How long the completed instances of its workflows stay; 0 if the service does not say.</summary>
    public long KeepCompletedMs { get; init; }
}

/// <summary>A handler, worker, table, outbox or inbox of an instance. In a list of services, the node adds its circuits.</summary>
/// <param name="Kind">handler, worker, table, outbox, inbox, spaces, schedule or circuit.</param>
/// <param name="Name">Tells apart the parts of one kind.</param>
/// <param name="Cause">check, work, setup, cluster, database, permission or name; for a circuit, open or dependency.</param>
/// <param name="Problem">The problem in words; null if the caller may not see it.</param>
/// <param name="IsTakenOver">True if the part has had its name, and another service has taken that over.</param>
internal sealed record PartReport(string Kind, string Name, string? Cause = null, string? Problem = null, bool? IsTakenOver = null);

/// <summary>A table's report within its instance's.</summary>
/// <param name="Topic">The source.</param>
/// <param name="Id">Tells apart the databases that have a table of this name.</param>
/// <param name="Report">The report.</param>
internal sealed record CarriedTable(string Topic, string Id, TableReport Report);

/// <summary>An instance's offer to keep a table whose builds are ordered.</summary>
/// <param name="Table">The table's identity in its database.</param>
/// <param name="Version">The declared version of the code.</param>
/// <param name="Tag">Names the build in the table's row.</param>
/// <param name="CanWrite">Whether the instance has the table's columns, and has not kept failing as its owner.</param>
internal sealed record TableVersion(Guid Table, int Version, long Tag, bool CanWrite);

/// <summary>What one instance of a service says of itself.</summary>
/// <param name="Stage">running, stopping or stopped.</param>
/// <param name="Build">The application's version.</param>
/// <param name="Release">The version of its ActorCluster packages.</param>
/// <param name="Parts">Its background work.</param>
/// <param name="SilenceTimeoutMs">It loses its work when it has been silent for this time; 0 for never.</param>
/// <param name="Space">The space of its client; null for its user's default space.</param>
/// <param name="Tables">The tables of that space. A node takes only those of the default space this way.</param>
/// <param name="Versions">Its offers for the tables that it runs or waits for, in any space.</param>
/// <param name="MinInstances">How many instances of the service should work; null for one.</param>
/// <param name="TopicsId">Names what its build publishes and reads, in the service's contract.</param>
internal sealed record InstanceReport(
    string Stage, string Build, string Release, PartReport[] Parts, long SilenceTimeoutMs = 0, string? Space = null,
    CarriedTable[]? Tables = null, TableVersion[]? Versions = null, int? MinInstances = null, string? TopicsId = null)
{
    public const int MaxMinInstances = 1000;
    public const int MaxParts = 200;
    public const int MaxTables = 20;
    public const int MaxVersions = 1000;
    public const int MaxNameLength = 256;
    public const int MaxProblemLength = 500;
    public const long MinSilenceTimeoutMs = 10_000;
    public const long MaxSilenceTimeoutMs = 86_400_000;

    /// <summary>The same number as its worker's, such as 0.11. Nodes of release 0.12 require it, and later ones ignore it.</summary>
    public string? Defaults { get; init; }

    public static string Cut(string text, int length) => text.Length <= length ? text : $"{text[..(length - 1)]}…";
}

/// <param name="Tables">The IDs of the tables whose reports the node has taken.</param>
/// <param name="Expired">The service's instances that have been silent for their timeout, and so have lost their work.</param>
/// <param name="Versions">The offers of the service's other running instances that have the same user.</param>
/// <param name="IsPaused">Whether the instance's own space is paused.</param>
internal sealed record InstanceAccepted(string[] Tables, string[] Expired, TableVersion[]? Versions = null, bool IsPaused = false);

/// <summary>An instance as a node knows it.</summary>
/// <param name="Id">Its machine's name, and a random suffix for each start.</param>
/// <param name="State">working, degraded, failing, stopping, silent or gone.</param>
/// <param name="Build">The application's version.</param>
/// <param name="Release">The version of its ActorCluster packages.</param>
/// <param name="Parts">Its background work, as of its last report.</param>
/// <param name="ReportAgeMs">The time since that report, without outages of the cluster.</param>
internal sealed record InstanceReply(
    string Id, string State, string Build, string Release, IReadOnlyList<PartReport> Parts, long ReportAgeMs);

/// <param name="Name">The service.</param>
/// <param name="Space">The space of its instances' client.</param>
/// <param name="State">working, degraded, down, or unknown: it has not reported yet, or only owns names in this space.</param>
/// <param name="Instances">Those that have reported lately.</param>
/// <param name="Names">The first names that it owns in the request's space, such as "group 'payments' of topic 'orders'".</param>
/// <param name="Warnings">Its problems in words.</param>
/// <param name="Topics">The topics of the request's space that it publishes or reads, as far as the caller may read them.</param>
internal sealed record ServiceReply(
    string Name, string Space, string State, IReadOnlyList<InstanceReply> Instances, IReadOnlyList<string> Names,
    IReadOnlyList<string> Warnings, IReadOnlyList<TopicLink>? Topics = null);

/// <summary>A topic with the services on both of its sides.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Events">The types of the events that the one service has for it.</param>
/// <param name="Publishers">The services that publish to it.</param>
/// <param name="Readers">The services that read it.</param>
internal sealed record TopicLink(string Topic, string[] Events, string[] Publishers, string[] Readers);

/// <param name="Services">Those of the request's space. Root sees those of all spaces in the default space.</param>
internal sealed record ServiceList(IReadOnlyList<ServiceReply> Services)
{
    public const string Path = "/v1/services";
}
