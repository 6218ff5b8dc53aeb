using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events;

/// <summary>Chooses the events of a group. An event must meet every part that is given.</summary>
internal sealed record GroupFilter
{
    /// <summary>The event's type must be one of these. <c>*</c> stands for any characters.</summary>
    public string[] Types { get; init; } = [];

    /// <summary>The event's key must begin with this.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>Conditions like <c>$.total >= 100</c> or <c>@headers.region = 'eu'</c>, which must all hold.</summary>
    public string[] Where { get; init; } = [];

    internal static GroupFilter Empty { get; } = new();

    /// <inheritdoc/>
    public bool Equals(GroupFilter? other) =>
        KeyPrefix == other?.KeyPrefix && Types.SequenceEqual(other.Types) && Where.SequenceEqual(other.Where);

    /// <inheritdoc/>
    public override int GetHashCode() => (KeyPrefix.Length, Types.Length, Where.Length).GetHashCode();

    internal static GroupFilter Read(ref CompactReader reader) =>
        new() { Types = reader.Texts(), KeyPrefix = reader.Text(), Where = reader.Texts() };

    internal static GroupFilter? ReadOptional(ref CompactReader reader) => reader.Flag() ? Read(ref reader) : null;

    internal static void Write(RecordWriter writer, GroupFilter filter)
    {
        writer.Texts(filter.Types);
        writer.Text(filter.KeyPrefix);
        writer.Texts(filter.Where);
    }
}
