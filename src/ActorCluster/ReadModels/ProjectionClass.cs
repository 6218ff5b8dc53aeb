using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>A read model that is a class of the application's.</summary>
/// <param name="Declaration">What its attribute says.</param>
/// <param name="Use">Does some work with an instance of its own.</param>
internal sealed record ProjectionClass(ProjectionAttribute Declaration, Action<Action<Projection>> Use) : IReadModel
{
    public string Name => Declaration.Name;

    public ModelSource Source => new((SourceKind)Declaration.Source, Declaration.Topic);

    /// <summary>Classes with the same name and lower versions. They keep their tables up to date until this one's are built.</summary>
    public IReadOnlyList<ProjectionClass> Earlier { get; init; } = [];

    public ClassProgress Progress { get; } = new();

    /// <summary>The classes with the highest version of their name.</summary>
    public static IEnumerable<ProjectionClass> Newest(IEnumerable<ProjectionClass> all) =>
        from same in all.GroupBy(each => each.Name)
        from newest in same
        where newest.Declaration.Version == same.Max(each => each.Declaration.Version)
        select newest with { Earlier = [.. same.Except([newest])] };
}

/// <summary>Where the code of a class is. Any thread may read it.</summary>
internal sealed class ClassProgress
{
    public Change? Applying { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
