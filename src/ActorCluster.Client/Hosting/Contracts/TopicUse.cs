using System.Security.Cryptography;
using System.Text.Json;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>What a registration does with a topic. The numbers are stored.</summary>
[Flags]
internal enum TopicRoles
{
    None = 0,
    Reads = 1,
    Publishes = 2,
}

/// <summary>How one build uses a topic. This is a stored format.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Roles">Those of all its registrations.</param>
/// <param name="Classes">Its events. One that only an upcast reads is marked as removed.</param>
internal sealed record TopicUse(string Topic, TopicRoles Roles, Shape Classes);

/// <summary>The topics of one build. This is a stored format.</summary>
/// <param name="Id">A hash, by which the build's instances name it in their reports.</param>
/// <param name="Uses">One for each topic.</param>
internal sealed record BuildTopics(string Id, TopicUse[] Uses)
{
    public static BuildTopics Of(TopicUse[] uses) =>
        new(Convert.ToHexString(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(uses, Contract.Format)), 0, 12), uses);
}

/// <summary>A use by a service's latest build, or by one that still runs.</summary>
/// <param name="Service">The service.</param>
/// <param name="Use">If the topic has owners, only they publish.</param>
/// <param name="IsOwner">Whether the service owns the topic.</param>
internal sealed record ServiceUse(string Service, TopicUse Use, bool IsOwner)
{
    public bool Reads => Use.Roles.HasFlag(TopicRoles.Reads);

    public bool Publishes => IsOwner || Use.Roles.HasFlag(TopicRoles.Publishes);
}
