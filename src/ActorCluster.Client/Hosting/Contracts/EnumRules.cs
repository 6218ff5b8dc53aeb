namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>
/// Each stored number or text of an enum must keep its name. A removed number is still stored, so it stays taken:
/// <code>
/// build 1  Placed, Paid, Canceled
/// build 2  Placed, Paid              "Canceled is removed"
/// build 3  Placed, Paid, Shipped     "2 was Canceled, is Shipped"
/// </code>
/// </summary>
internal static class EnumRules
{
    private const string KeepNumbers = "Give the earlier members their numbers";
    private const string KeepText = "Keep the stored name with [JsonStringEnumMemberName]";

    /// <param name="path">The enum's.</param>
    /// <param name="stored">The numbers of all builds that have stored numbers.</param>
    /// <param name="now">The build's.</param>
    public static IEnumerable<MeaningChange> Renamed(string path, Dictionary<string, string[]> stored, Dictionary<string, string[]> now) =>
        InOneLine(path, KeepNumbers,
            from old in stored
            where now.TryGetValue(old.Key, out var names) && !names.Intersect(old.Value).Any()
            orderby old.Key.Length, old.Key
            select $"{old.Key} was {old.Value[0]}, is {now[old.Key][0]}");

    /// <summary>Finds nothing unless both are enums.</summary>
    public static IEnumerable<MeaningChange> Compare(string path, Shape old, Shape now) => (old.Kind, now.Values) switch
    {
        (Shape.Enum, not null) => InOneLine(path, KeepNumbers, LostNumbers(old, now)),
        (Shape.EnumByName, not null) => InOneLine(path, KeepText, LostTexts(old, now)),
        _ => [],
    };

    private static IEnumerable<string> LostNumbers(Shape old, Shape now) =>
        from before in old.Values!
        where !now.Values!.ContainsKey(before.Key)
        let moved = now.Values!.FirstOrDefault(after => after.Value.Intersect(before.Value).Any()).Key
        select moved is null ? $"{before.Value[0]} is removed" : $"{before.Value[0]} was {before.Key}, is {moved}";

    /// <summary>Release 0.11 has recorded only the names. An enum by number reads each name as it is declared.</summary>
    private static IEnumerable<string> LostTexts(Shape old, Shape now) =>
        from name in old.Names()
        let before = old.Spellings?.GetValueOrDefault(name)
        let after = now.Spellings?.GetValueOrDefault(name) ?? name
        where !now.Names().Contains(name) || (before is not null && before != after)
        select now.Names().Contains(name) ? $"{before} becomes {after}" : $"{name} is removed";

    /// <summary>One inserted member shifts all later ones. The count keeps a declaration from covering a further change.</summary>
    private static IEnumerable<MeaningChange> InOneLine(string path, string remedy, IEnumerable<string> changes) => changes.ToList() switch
    {
        [] => [],
        [var only] => [new($"{path}: {only}", remedy)],
        var all => [new($"{path}: {all[0]}, and {all.Count - 1} more", remedy)],
    };
}
