using ActorCluster.Client.Hosting.Contracts;

namespace ActorCluster.Client.Legacy.Hosting;

/// <summary>
/// Release 0.11 recorded fewer facts of a build, and the hash of those alone. A later digest begins with that hash and a colon.
/// </summary>
internal static class EarlierContracts
{
    public static string DigestOf(Contract build)
    {
        string[] later = [Contract.Refusal, Contract.Entity, Contract.Steps];
        var roots = build.Roots.Where(root => !Array.Exists(later, kind => root.Key.StartsWith(kind, StringComparison.Ordinal)));
        return new Contract(roots.ToDictionary(), build.Names).With(shape => new(shape.Kind)
        {
            IsNullable = shape.IsNullable,
            IsStruct = shape.IsStruct,
            IsRequired = shape.IsRequired,
            Parts = shape.Parts,
            Values = shape.Values,
        }).Hash();
    }

    /// <summary>Only the first such build counts as the one that 0.11 has run. The next may differ in a fact that 0.11 lacks.</summary>
    public static bool HasRun(string digest, string[] accepted)
    {
        var earlier = digest.Split(':')[0];
        return accepted.Contains(earlier) && !Array.Exists(accepted, each => each.StartsWith($"{earlier}:", StringComparison.Ordinal));
    }
}
