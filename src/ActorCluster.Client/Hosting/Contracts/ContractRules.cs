namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>A change that gives stored data another meaning.</summary>
/// <param name="Intent">Describes it. A service declares the change with exactly this text.</param>
/// <param name="Remedy">How to avoid it.</param>
internal sealed record MeaningChange(string Intent, string Remedy)
{
    public static string DeclarationOf(string intent) =>
        $"service.AcceptChange(\"{intent.Replace("\\", "\\\\").Replace("\"", "\\\"")}\")";

    public override string ToString() => $"{Intent}. {Remedy}, or declare {DeclarationOf(Intent)}";
}

/// <summary>
/// A build may add or remove, but a change of a meaning must be declared. Members are compared with the build that has started last. Enum
/// numbers are compared with all builds, because a removed number is still stored:
/// <code>
/// build 1  Placed, Paid, Canceled
/// build 2  Placed, Paid              accepted
/// build 3  Placed, Paid, Shipped     "2 was Canceled, is Shipped"
/// </code>
/// </summary>
internal static class ContractRules
{
    private const string KeepNumbers = "Give the earlier members their numbers";
    private const string Upcast = "Keep the type, add an upcast or a version";

    /// <summary>For each kind, the other kinds that read all its stored values.</summary>
    private static readonly Dictionary<string, string[]> s_widenings = new()
    {
        ["byte"] = ["int16", "uint16"],
        ["sbyte"] = ["int16"],
        ["int16"] = ["int32", "single"],
        ["uint16"] = ["int32", "uint32", "single"],
        ["int32"] = ["int64", "double", Shape.Enum, Shape.EnumByName],
        ["uint32"] = ["int64", "uint64", "double"],
        ["int64"] = ["int128", "decimal"],
        ["uint64"] = ["int128", "uint128", "decimal"],
        ["int128"] = ["biginteger"],
        ["single"] = ["double"],
        ["double"] = ["decimal"],
        ["dateonly"] = ["datetime"],
        ["datetime"] = ["datetimeoffset"],
        ["datetimeoffset"] = ["string"],
        ["timeonly"] = ["string"],
        ["timespan"] = ["string"],
        ["guid"] = ["string"],
        ["char"] = ["string"],
        ["uri"] = ["string"],
        ["version"] = ["string"],
    };

    /// <summary>A contract that was accepted before has no changes, so that rollbacks and overlapping builds work.</summary>
    public static List<MeaningChange> ChangesOf(Contract build, ContractHistory history)
    {
        if (history.HasAccepted(build))
        {
            return [];
        }

        var ofNumbers = build.AllShapes().Where(each => each.Shape.Values is not null).SelectMany(each =>
            RenamedNumbers(each.Path, history.Numbers.GetValueOrDefault(each.Path.ToLowerInvariant()) ?? [], each.Shape.Values!));
        var ofMembers = build.Roots.Where(root => history.Last.Roots.ContainsKey(root.Key))
            .SelectMany(root => Compare(root.Key, history.Last.Roots[root.Key], root.Value));
        return [.. ofNumbers, .. ofMembers];
    }

    private static IEnumerable<MeaningChange> RenamedNumbers(
        string path, Dictionary<string, string[]> stored, Dictionary<string, string[]> now) => InOneLine(path, KeepNumbers,
            from old in stored
            where now.TryGetValue(old.Key, out var names) && !names.Intersect(old.Value).Any()
            orderby old.Key.Length, old.Key
            select $"{old.Key} was {old.Value[0]}, is {now[old.Key][0]}");

    /// <summary>The stored number would be no member at all.</summary>
    private static IEnumerable<MeaningChange> MovedNames(string path, Shape old, Shape now) => InOneLine(path, KeepNumbers,
        from before in old.Values!
        where !now.Values!.ContainsKey(before.Key)
        from after in now.Values!
        where after.Value.Intersect(before.Value).Any()
        select $"{before.Value[0]} was {before.Key}, is {after.Key}");

    /// <summary>One inserted member shifts all later ones. The count keeps a declaration from covering a further change.</summary>
    private static IEnumerable<MeaningChange> InOneLine(string path, string remedy, IEnumerable<string> changes) => changes.ToList() switch
    {
        [] => [],
        [var only] => [new($"{path}: {only}", remedy)],
        var all => [new($"{path}: {all[0]}, and {all.Count - 1} more", remedy)],
    };

    private static IEnumerable<MeaningChange> Compare(string path, Shape old, Shape now)
    {
        var isDescribedAbove = (old.Kind == Shape.Recursive || now.Kind == Shape.Recursive) && HasParts(old) && HasParts(now);
        if (old.Kind == Shape.Opaque || now.Kind == Shape.Opaque || isDescribedAbove)
        {
            return [];
        }

        // A key is stored as a string, whatever its type.
        var isKeyAsString = path.EndsWith("{}", StringComparison.Ordinal) && now.Kind == "string";
        if (!isKeyAsString && !CanRead(old, now))
        {
            return [new($"{path}: {NameOf(old)} becomes {NameOf(now)}", Upcast)];
        }

        return (old.Kind, now.Values) switch
        {
            (Shape.Enum, not null) => MovedNames(path, old, now),
            (Shape.EnumByName, not null) => Replaced(path, NamesOf(old), NamesOf(now), "Keep the name with [JsonStringEnumMemberName]"),
            _ => CompareParts(path, old.Parts ?? [], now.Parts ?? []),
        };

        static List<string> NamesOf(Shape shape) => [.. shape.Values!.Values.SelectMany(names => names)];

        static string NameOf(Shape shape) => shape.IsNullable ? $"{shape.Kind}?" : shape.Kind;
    }

    private static bool HasParts(Shape shape) => shape.Kind is Shape.Object or Shape.List or Shape.Map or Shape.Recursive;

    private static IEnumerable<MeaningChange> CompareParts(string path, Dictionary<string, Shape> old, Dictionary<string, Shape> now)
    {
        List<MeaningChange> changes =
        [
            .. Replaced(path, Named(old, '.'), Named(now, '.'), "Keep the name with [JsonPropertyName]"),
            .. Replaced(path, Named(old, '/'), Named(now, '/'), "Keep the name with [EventType], add an upcast", StringComparer.Ordinal),
            .. Replaced(path, Named(old, '#'), Named(now, '#'), "Keep the name in [JsonDerivedType]", StringComparer.Ordinal),
        ];
        foreach (var (key, part) in now)
        {
            // The serializer reads the names of members in any case.
            var comparison = key[0] == '.' ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
            if ((old.GetValueOrDefault(key) ?? old.FirstOrDefault(each => each.Key.Equals(key, comparison)).Value) is { } before)
            {
                changes.AddRange(Compare(path + key, before, part));
            }
            else if (part.IsRequired)
            {
                changes.Add(new($"{path}{key}: is new and required", "Make it optional"));
            }
        }

        return changes;

        static List<string> Named(Dictionary<string, Shape> parts, char sort) =>
            [.. parts.Keys.Where(key => key[0] == sort).Select(key => key[1..])];
    }

    private static IEnumerable<MeaningChange> Replaced(
        string path, List<string> old, List<string> now, string remedy, StringComparer? comparer = null)
    {
        var gone = string.Join(", ", old.Except(now, comparer ?? StringComparer.OrdinalIgnoreCase));
        var come = string.Join(", ", now.Except(old, comparer ?? StringComparer.OrdinalIgnoreCase));
        return gone.Length > 0 && come.Length > 0 ? [new($"{path}: {gone} goes, {come} comes", remedy)] : [];
    }

    private static bool CanRead(Shape old, Shape now)
    {
        var takesNull = now.IsNullable || now.Kind == "string" || (HasParts(now) && !now.IsStruct);
        return (takesNull || !old.IsNullable) && old.Kind switch
        {
            Shape.Enum => now.Kind is Shape.Enum or Shape.EnumByName or "int32" or "int64",
            Shape.EnumByName => now.Kind is Shape.Enum or Shape.EnumByName or "string",
            _ => Widens(old.Kind, now.Kind),
        };
    }

    private static bool Widens(string from, string to) =>
        from == to || (s_widenings.GetValueOrDefault(from) ?? []).Any(wider => Widens(wider, to));
}
