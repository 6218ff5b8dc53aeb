using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>Tells a build's readers of the changes that it or an earlier build has declared, so that they read all stored data.</summary>
internal static class DeclaredChanges
{
    /// <param name="build">An accepted build.</param>
    /// <param name="topics">Its topics.</param>
    /// <param name="union">The roots of all builds, with this one.</param>
    /// <param name="values">The client's.</param>
    public static void Apply(Contract build, IEnumerable<DeclaredTopic> topics, Dictionary<string, Shape> union, ValueSerializer values)
    {
        foreach (var (root, shape) in build.Roots)
        {
            Apply(shape, union[root], values);
        }

        foreach (var topic in topics)
        {
            foreach (var (key, _) in (union.GetValueOrDefault(topic.Name)?.Parts ?? []).Where(part => part.Value.IsRemoved))
            {
                topic.RemovedTypes[key[1..]] = true;
            }

            // Of two classes for one stored type, the contract has only the first.
            foreach (var type in (build.Roots.GetValueOrDefault(topic.Name)?.Parts ?? []).Values.Select(each => each.Type).OfType<Type>())
            {
                RenamedMembers.InContracts[type] = true;
            }
        }
    }

    private static void Apply(Shape own, Shape stored, ValueSerializer values)
    {
        foreach (var (part, before) in PairsOf(own, stored))
        {
            if (part.Member is { } member && WithItems(part, before).Where(each => each.Stored.IsChanged).ToList() is [_, ..] changed)
            {
                var respellings =
                    from each in changed
                    from former in each.Stored.FormerSpellings ?? []
                    where each.Own.Names().Contains(former.Value)
                    select (former.Key, each.Own.Spellings?.GetValueOrDefault(former.Value) ?? former.Value);
                var fallback = new MemberDefaults(values.ContractOf(own.Type!), values).ValueOf(member);
                ChangedMembers.Add(own.Type!, member, new(fallback, Shape.Sorted(respellings)));
            }

            Apply(part, before, values);
        }
    }

    private static IEnumerable<(Shape Own, Shape Stored)> PairsOf(Shape own, Shape stored) =>
        from part in own.Parts ?? []
        let before = Shape.PartIn(stored.Parts, part.Key)
        where before is not null
        select (part.Value, before);

    /// <summary>A member stands for the items and keys of its collections, which have no defaults.</summary>
    private static IEnumerable<(Shape Own, Shape Stored)> WithItems(Shape own, Shape stored) => own.Kind is Shape.List or Shape.Map
        ? PairsOf(own, stored).SelectMany(item => WithItems(item.Own, item.Stored)).Prepend((own, stored))
        : [(own, stored)];
}
