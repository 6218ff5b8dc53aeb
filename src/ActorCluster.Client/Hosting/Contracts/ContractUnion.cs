namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>
/// Merges the shapes of a service's builds. No part ever leaves the union, because stored data still has it:
/// <code>
/// build 1  Placed(int Total)                        total
/// build 2  Placed(int Total, string Unit = "EUR")   total, unit (added)
/// build 1  again, after a rollback                  the same
/// build 3  Placed(int Total, string? Note)          must declare that unit is removed: total, unit (removed), note (added)
/// </code>
/// </summary>
internal static class ContractUnion
{
    /// <summary>Adds a new build, all of whose changes are declared.</summary>
    public static Dictionary<string, Shape> Add(Dictionary<string, Shape> union, Dictionary<string, Shape> build)
    {
        var kept = union.Where(root => !build.ContainsKey(root.Key))
            .Select(root => (root.Key, root.Value with { IsRemoved = ContractRules.MustStay(root.Key, root.Value) }));
        var own = build.Select(root => (root.Key, union.TryGetValue(root.Key, out var old) ? Add(root.Key, old, root.Value) : root.Value));
        return Shape.Sorted(own.Concat(kept));
    }

    /// <summary>Adds a build that has run before. It changes nothing, but can tell facts that release 0.11 has not recorded.</summary>
    public static Dictionary<string, Shape> Complete(Dictionary<string, Shape> union, Dictionary<string, Shape>? build)
    {
        var known = union.Select(part => (part.Key, Complete(part.Value, Shape.PartIn(build, part.Key))));
        var missing = (build ?? []).Where(part => Shape.KeyIn(union, part.Key) is null).Select(part => (part.Key, part.Value));
        return Shape.Sorted(known.Concat(missing));
    }

    private static Shape Complete(Shape old, Shape? now) => now?.Kind != old.Kind ? old : old with
    {
        Parts = old.Parts is null ? null : Complete(old.Parts, now.Parts),
        Spellings = old.Spellings ?? now.Spellings,
        Default = old.Default ?? (old.IsAdded ? null : now.Default),
        TupleNames = old.TupleNames ?? now.TupleNames,
        KeepsDuplicates = old.KeepsDuplicates || now.KeepsDuplicates,
    };

    private static Shape Add(string key, Shape old, Shape now)
    {
        if (ContractRules.IsUpcast(key, now))
        {
            return old with { IsRemoved = false };
        }

        var isAdded = old.IsAdded || old.IsRemoved;
        var next = now with { IsAdded = isAdded, IsChanged = old.IsChanged || (isAdded && now.IsRequired) };
        if (!ContractRules.CanRead(key, old, now))
        {
            next = next with { IsChanged = true };
        }

        if (now.Values is not null && old.Values is not null)
        {
            var stored = old.Kind == Shape.EnumByName ? old.Spellings ?? old.Names().ToDictionary(name => name) : [];
            var former = stored.Where(each => now.Spellings?.GetValueOrDefault(each.Key) != each.Value)
                .Select(each => (each.Value, each.Key));
            var all = Shape.Sorted(former.Concat((old.FormerSpellings ?? []).Select(each => (each.Key, each.Value))));
            next = all.Count == 0 ? next : next with { FormerSpellings = all, IsChanged = true };
        }

        return now.Parts is null || old.Parts is null || now.Kind != old.Kind ? next : WithParts(next, old.Parts, now.Parts);
    }

    private static Shape WithParts(Shape next, Dictionary<string, Shape> old, Dictionary<string, Shape> now)
    {
        var own = now.Select(part => (part.Key, Shape.PartIn(old, part.Key) is { } before
            ? Add(part.Key, before, part.Value)
            : part.Value with { IsAdded = true, IsChanged = part.Value.IsRequired }));
        var gone = old.Where(part => Shape.KeyIn(now, part.Key) is null).Select(part => (part.Key, part.Value with { IsRemoved = true }))
            .ToList();
        var losesDerivedType = gone.Exists(part => part.Key[0] == '#');
        return next with { Parts = Shape.Sorted(own.Concat(gone)), IsChanged = next.IsChanged || losesDerivedType };
    }
}
