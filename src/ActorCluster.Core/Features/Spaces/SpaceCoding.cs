using ActorCluster.Core.Records;

namespace ActorCluster.Core.Spaces;

/// <summary>The bytes of the plan in the store and the log. Each reader throws a <see cref="FormatException"/> for others.</summary>
internal static class SpaceCoding
{
    private enum Verb : byte
    {
        Create = 1,
        SetQuota = 2,
        Delete = 3,
        Place = 4,
        SetDraining = 5,
        Spread = 6,
    }

    public static ReadOnlyMemory<byte> Encode(SpaceOperation operation)
    {
        var writer = new RecordWriter();
        writer.Text(operation.Name);
        switch (operation)
        {
            case CreateSpace create:
                writer.Numbers((long)Verb.Create, create.ReplicaCount, create.QuotaBytes, create.MaxSpaces);
                break;
            case SetSpaceQuota set:
                writer.Numbers((long)Verb.SetQuota, set.QuotaBytes);
                break;
            case DeleteSpace:
                writer.Numbers((long)Verb.Delete);
                break;
            case PlaceSpace place:
                writer.Numbers((long)Verb.Place, place.Id);
                Write(writer, place.Layout);
                break;
            case SetDraining drain:
                writer.Numbers((long)Verb.SetDraining, drain.IsDraining ? 1 : 0);
                break;
            case SpreadTopic spread:
                writer.Numbers((long)Verb.Spread, spread.Partitions);
                writer.Texts(spread.Spaces);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "an operation that has no wire form");
        }

        return writer.Written;
    }

    public static SpaceOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var name = reader.Text();
        SpaceOperation operation = (Verb)reader.Octet() switch
        {
            Verb.Create => new CreateSpace(name, (int)reader.Number(), reader.Number(), (int)reader.Number()),
            Verb.SetQuota => new SetSpaceQuota(name, reader.Number()),
            Verb.Delete => new DeleteSpace(name),
            Verb.Place => new PlaceSpace(name, reader.Number(), ReadLayout(ref reader)),
            Verb.SetDraining => new SetDraining(name, reader.Flag()),
            Verb.Spread => new SpreadTopic(name, (int)reader.Number(), reader.Texts()),
            var other => throw new FormatException($"a change of a space has no verb {other}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException("a change of a space has an unknown part");
    }

    public static ReadOnlyMemory<byte> Row(Space space)
    {
        var writer = new RecordWriter();
        writer.Number(space.Id);
        writer.Text(space.Name);
        writer.Numbers(space.ReplicaCount, space.QuotaBytes);
        Write(writer, space.Layout);
        if (space.RefoundedAt > 0 || space.TenantSinceUnixMs > 0)
        {
            writer.Numbers(space.RefoundedAt, space.TenantSinceUnixMs);
        }

        if (space.Seed is { } seed)
        {
            writer.Text(seed.Node.Name);
            writer.Number(seed.Id);
        }

        return writer.Written;
    }

    public static Space Read(byte[] row)
    {
        var reader = new CompactReader(row);
        return new(reader.Number(), reader.Text(), (int)reader.Number(), reader.Number(), ReadLayout(ref reader))
        {
            RefoundedAt = reader.IsAtEnd ? 0 : reader.Number(),
            TenantSinceUnixMs = reader.IsAtEnd ? 0 : reader.Number(),
            Seed = reader.IsAtEnd ? null : new(new(reader.Text()), reader.Number()),
        };
    }

    private static void Write(RecordWriter writer, Layout layout)
    {
        writer.Numbers(layout.Version, (long)layout.Cluster, (long)layout.Group, (long)layout.Stage);
        writer.List(layout.Replicas, WriteSeat);
        writer.List(layout.Leaving, WriteSeat);
        writer.Text(layout.Leader.Name);
    }

    private static Layout ReadLayout(ref CompactReader reader)
    {
        var (version, cluster, group) = (reader.Number(), (ulong)reader.Number(), (ulong)reader.Number());
        var stage = (SpaceStage)reader.Octet();
        return Enum.IsDefined(stage)
            ? new(version, cluster, group, stage, reader.List(ReadSeat), reader.List(ReadSeat), new(reader.Text()))
            : throw new FormatException($"a space has no stage {stage}");
    }

    private static void WriteSeat(RecordWriter writer, Seat seat)
    {
        var (node, memberId) = seat;
        writer.Text(node.Name);
        writer.Number((long)memberId);
    }

    private static Seat ReadSeat(ref CompactReader reader) => new(new(reader.Text()), (ulong)reader.Number());
}
