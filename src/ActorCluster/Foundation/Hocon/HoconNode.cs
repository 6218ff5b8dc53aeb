namespace ActorCluster.Hocon;

/// <summary>A value as it was written. Texts, lists and objects are also what substitutions resolve to.</summary>
internal abstract class HoconNode(HoconPlace place)
{
    public HoconPlace Place { get; } = place;
}

/// <summary>
/// A text, number or boolean, which HOCON tells apart only when they are used; <see cref="Text"/> is null for <c>null</c>.
/// </summary>
internal sealed class TextNode(string? text, HoconPlace place) : HoconNode(place)
{
    public string? Text { get; } = text;
}

/// <summary>The white space between two values on a line. It counts between texts only.</summary>
internal sealed class SpaceNode(string text, HoconPlace place) : HoconNode(place)
{
    public string Text { get; } = text;
}

/// <summary>A list.</summary>
internal sealed class ListNode(List<HoconNode> items, HoconPlace place) : HoconNode(place)
{
    public List<HoconNode> Items { get; } = items;
}

/// <summary>Values beside each other on a line, which become one value.</summary>
internal sealed class ConcatenationNode(List<HoconNode> parts, HoconPlace place) : HoconNode(place)
{
    public List<HoconNode> Parts { get; } = parts;
}

/// <summary>
/// <c>${path}</c>, or <c>${?path}</c> where <see cref="IsOptional"/>. In an included file a path is looked for below the include first,
/// then from the root: <see cref="Paths"/> has both, and <see cref="Name"/> is the path as written.
/// </summary>
internal sealed class SubstitutionNode(IReadOnlyList<string[]> paths, string name, bool isOptional, HoconPlace place) : HoconNode(place)
{
    public IReadOnlyList<string[]> Paths { get; } = paths;

    public string Name { get; } = name;

    public bool IsOptional { get; } = isOptional;
}

/// <summary>
/// An object: for each key all values that were assigned to it, in their order. Which of them count is decided once everything is read: a
/// later value hides earlier ones, objects merge, and a substitution of the key itself means what was assigned before.
/// </summary>
internal sealed class ObjectNode(HoconPlace place) : HoconNode(place)
{
    public Dictionary<string, List<HoconNode>> Fields { get; } = [];

    /// <summary>The two as one: where both have a key, <paramref name="over"/>'s values come after <paramref name="under"/>'s.</summary>
    public static ObjectNode Merge(ObjectNode under, ObjectNode over)
    {
        var merged = new ObjectNode(over.Place);
        foreach (var (key, values) in under.Fields)
        {
            merged.Fields[key] = over.Fields.TryGetValue(key, out var later) ? [.. values, .. later] : values;
        }

        foreach (var (key, values) in over.Fields)
        {
            merged.Fields.TryAdd(key, values);
        }

        return merged;
    }

    /// <summary>Everything that was assigned at a path so far; the objects on the way are made.</summary>
    public List<HoconNode> ValuesAt(ReadOnlySpan<string> path, HoconPlace place)
    {
        var target = this;
        foreach (var key in path[..^1])
        {
            var values = target.ValuesOf(key);
            if (values is not [.., ObjectNode inner])
            {
                inner = new ObjectNode(place);
                values.Add(inner);
            }

            target = inner;
        }

        return target.ValuesOf(path[^1]);
    }

    private List<HoconNode> ValuesOf(string key)
    {
        if (!Fields.TryGetValue(key, out var values))
        {
            Fields[key] = values = [];
        }

        return values;
    }
}
