namespace ActorCluster.Core.Events;

/// <summary>Chooses the events of a group. An event must meet every part that is given.</summary>
public sealed record GroupFilter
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
        new() { Types = ReadTexts(ref reader), KeyPrefix = reader.Text(), Where = ReadTexts(ref reader) };

    internal static GroupFilter? ReadOptional(ref CompactReader reader) => reader.Flag() ? Read(ref reader) : null;

    internal static void WriteOptional(RecordWriter writer, GroupFilter? filter)
    {
        writer.Number(filter is null ? 0 : 1);
        filter?.Write(writer);
    }

    internal void Write(RecordWriter writer)
    {
        WriteTexts(writer, Types);
        writer.Text(KeyPrefix);
        WriteTexts(writer, Where);
    }

    internal static void WriteTexts(RecordWriter writer, string[] texts)
    {
        writer.Number(texts.Length);
        Array.ForEach(texts, writer.Text);
    }

    internal static string[] ReadTexts(ref CompactReader reader)
    {
        var texts = new string[reader.Count()];
        for (var i = 0; i < texts.Length; i++)
        {
            texts[i] = reader.Text();
        }

        return texts;
    }
}
