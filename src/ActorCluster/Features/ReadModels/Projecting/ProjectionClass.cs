using System.Reflection;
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

    public Client.ValueSerializer Values { get; init; } = Client.ValueSerializer.Default;

    public ClassProgress Progress { get; } = new();

    /// <summary>A likely mistake in the class; null if none was found.</summary>
    public string? Warning { get; private init; }

    /// <summary>Checks that a class on keys or sagas overrides Retract. An empty override says that its rows are meant to stay.</summary>
    public ProjectionClass CheckedAs(Type type)
    {
        var lacksRetract = Source.Kind != SourceKind.Topic && !type.GetMethods(BindingFlags.Instance | BindingFlags.NonPublic)
            .Any(method => method.Name == "Retract" && !IsOurs(method) && IsOurs(method.GetBaseDefinition()));
        var warning = $"read model {Name} keeps the rows of deleted and changed {(Source.Kind == SourceKind.Keys ? "keys" : "sagas")}, "
            + $"because {type.Name} does not override Retract; override it, with an empty body if the rows are meant to stay";
        return lacksRetract ? this with { Warning = warning } : this;

        static bool IsOurs(MethodInfo method) => method.DeclaringType?.BaseType == typeof(Projection);
    }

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
    private const int ChecksUntilBlocked = 3;
    private const int Outside = -1;

    private int _checks = Outside;

    /// <summary>One call has lasted for several checks.</summary>
    public bool IsBlocked => Volatile.Read(ref _checks) > ChecksUntilBlocked;

    public void Enter() => Volatile.Write(ref _checks, 0);

    public void Leave() => Volatile.Write(ref _checks, Outside);

    /// <returns><see cref="IsBlocked"/>.</returns>
    public bool Check()
    {
        if (Volatile.Read(ref _checks) is not Outside and var seen)
        {
            Interlocked.CompareExchange(ref _checks, seen + 1, seen);
        }

        return IsBlocked;
    }
}
