using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>
/// Gives a space a new group that begins with a seed. The plan forgets the earlier group, whose actors and folders have other names, so
/// its replicas can never join the new one.
/// </summary>
/// <param name="Settings">The space's name and settings.</param>
/// <param name="Seed">Its data.</param>
/// <param name="Id">The space that is replaced, which keeps its ID; 0 creates a space.</param>
/// <param name="Group">The group that is replaced.</param>
internal sealed record RefoundSpace(CreateSpace Settings, SpaceSeed Seed, long Id, ulong Group) : SpaceOperation(Settings.Name)
{
    /// <summary>The time of the seed's last write, which identifies its tenant; null if it comes from a space of another name.</summary>
    public long? SavedAtUnixMs { get; init; }

    public static RefoundSpace Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var settings = new CreateSpace(reader.Text(), (int)reader.Number(), reader.Number(), (int)reader.Number());
        var operation = new RefoundSpace(settings, new(new(reader.Text()), reader.Number()), reader.Number(), (ulong)reader.Number())
        {
            SavedAtUnixMs = reader.IsAtEnd ? null : reader.Number(),
        };
        return reader.IsAtEnd ? operation : throw new FormatException("the restore of a space has an unknown part");
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Text(Name);
        writer.Numbers(Settings.ReplicaCount, Settings.QuotaBytes, Settings.MaxSpaces);
        writer.Text(Seed.Node.Name);
        writer.Numbers(Seed.Id, Id, (long)Group);
        if (SavedAtUnixMs is { } savedAt)
        {
            writer.Number(savedAt);
        }

        return writer.Written;
    }

    public override Rejection? Check(RuleContext context) => SpaceTable.Find(context.Store, Name) switch
    {
        null when Id == 0 => Settings.Check(context),
        _ when Id == 0 => new(RejectionReason.Conflict, $"{Subject} exists: restore under another name, or replace it (--replace)"),
        { } found when found.Id == Id && found.Layout.Group == Group =>
            Settings.Check(context) is { Reason: RejectionReason.Invalid } invalid ? invalid : null,
        _ => new(RejectionReason.Conflict, $"{Subject} has changed meanwhile"),
    };

    public override OperationResult Apply(RuleContext context)
    {
        var earlier = SpaceTable.Find(context.Store, Name);
        var layout = Layout.None with { Version = (earlier?.Layout.Version ?? 0) + 1, Stage = SpaceStage.Restoring };
        var space = new Space(earlier?.Id ?? context.Entry.Index.Value, Name, Settings.ReplicaCount, Settings.QuotaBytes, layout);
        var tenant = SpaceTable.NextTenantOf(context, Name, SavedAtUnixMs);
        return SpaceTable.Put(context, space with { Seed = Seed, RefoundedAt = layout.Version, TenantSinceUnixMs = tenant });
    }
}
