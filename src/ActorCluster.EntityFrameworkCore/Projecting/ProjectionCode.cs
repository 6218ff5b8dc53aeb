using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Names the code of a projection's class, in its rows' owner and in the instance's reports. Thread-safe. An owner has these bytes:
/// <code>
/// 0 to 3   the version      4 to 7   "vers"      8 to 11   the build, in Development      the rest   random
/// </code>
/// Release 0.8 has written random owners, which count as version 0.
/// </summary>
/// <param name="context">The name of the application's context.</param>
/// <param name="name">The projection's registered name.</param>
/// <param name="type">Its class.</param>
/// <param name="version">Its declared version.</param>
internal sealed class ProjectionCode(string context, string name, Type type, int version)
{
    private const long VersionTag = 0x76657273L << 32;
    private const int BuildAt = 8;

    private readonly Lazy<ApplicationCode> _assemblies = new(() => ApplicationCode.Around([type.Assembly]));

    public int Version => version;

    /// <summary>The options that decide the rows beside the version.</summary>
    public required string Settings { get; init; }

    /// <summary>It has no database's identity, so that an instance can report it for all spaces, also before it has read any.</summary>
    public TableVersion Offer { get; } = new(Guid.Parse(ApplicationCode.HashOf([context, name])), version, Tag: 0, CanWrite: true);

    /// <summary>It changes with each hot reload too.</summary>
    private int Build => int.Parse(_assemblies.Value.Fingerprint.AsSpan(0, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    public Guid NewOwner(bool isDevelopment)
    {
        var bytes = OwnerTag.NewOwner(VersionTag + version).ToByteArray();
        if (isDevelopment)
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(BuildAt), Build);
        }

        return new(bytes);
    }

    /// <summary>A projection that has applied no event has no rows.</summary>
    public CodeVerdict Judge(ProjectionProgress rows, InstanceReporter instance, bool isDevelopment)
    {
        if (rows.Position == 0)
        {
            return CodeVerdict.Continue;
        }

        var running = instance.KnowsOtherVersions
            ? instance.OtherVersions.Where(other => other.Table == Offer.Table).Select(other => other.Version)
            : null;
        var isOtherBuild = isDevelopment && BinaryPrimitives.ReadInt32LittleEndian(rows.Owner.ToByteArray().AsSpan(BuildAt)) != Build;
        return CodeRule.Decide(VersionOf(rows.Owner), version, running, isOtherBuild);
    }

    private static int VersionOf(Guid owner)
    {
        var tag = OwnerTag.Of(owner);
        return tag >> 32 == VersionTag >> 32 ? (int)tag : 0;
    }
}
