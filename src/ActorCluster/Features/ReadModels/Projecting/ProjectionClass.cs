using System.Reflection;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>A read model that is a class of the application's.</summary>
/// <param name="Declaration">What its attribute says.</param>
/// <param name="Use">Does some work with an instance of its own.</param>
internal sealed record ProjectionClass(ProjectionAttribute Declaration, Action<Action<Projection>> Use) : IReadModel
{
    private static readonly TimeSpan BlockedAfter = TimeSpan.FromSeconds(6);

    public string Name => Declaration.Name;

    public ModelSource Source => new((SourceKind)Declaration.Source, Declaration.Topic);

    /// <summary>Classes with the same name and lower versions. They keep their tables up to date until this one's are built.</summary>
    public IReadOnlyList<ProjectionClass> Earlier { get; init; } = [];

    public ValueSerializer Values { get; init; } = ValueSerializer.Default;

    public ClassProgress Progress { get; init; } = new(BlockedAfter);

    /// <summary>A likely mistake in the class; null if none was found.</summary>
    public string? Warning { get; private init; }

    /// <summary>The mistake, and each version that does not return. In SQLite, such a class may hold the only write lock.</summary>
    public IEnumerable<string> Warnings() => Earlier.Append(this).Where(version => version.Progress.IsBlocked)
        .Select(_ => $"the class of read model {Name} does not return from a call; in SQLite all read models may wait for it")
        .Append(Warning).OfType<string>();

    /// <summary>Checks that a class on keys or sagas overrides Retract. An empty override says that its rows are meant to stay.</summary>
    public ProjectionClass CheckedAs(Type type)
    {
#pragma warning disable RS0030 // Retract is our own protected method.
        var lacksRetract = Source.Kind != SourceKind.Topic && !type.GetMethods(BindingFlags.Instance | BindingFlags.NonPublic)
            .Any(method => method.Name == "Retract" && !IsOurs(method) && IsOurs(method.GetBaseDefinition()));
#pragma warning restore RS0030
        var warning = $"read model {Name} keeps the rows of deleted and changed {(Source.Kind == SourceKind.Keys ? "keys" : "sagas")}, "
            + $"because {type.Name} does not override Retract; override it, with an empty body if the rows are meant to stay";
        return lacksRetract ? this with { Warning = warning } : this;

        static bool IsOurs(MethodInfo method) => method.DeclaringType?.BaseType == typeof(Projection);
    }

    /// <summary>The class for a named space's replica. It runs in that space's scope, and a call that hangs blocks no other.</summary>
    public ProjectionClass In(SpaceBinding space) => this with
    {
        Earlier = [.. Earlier.Select(version => version.In(space))],
        Progress = new(BlockedAfter),
        Warning = null,
        Use = work =>
        {
            using var scope = Client.SpaceScope.Begin(space);
            Use(work);
        },
    };

    /// <summary>The classes with the highest version of their name.</summary>
    public static IEnumerable<ProjectionClass> Newest(IEnumerable<ProjectionClass> all) =>
        from same in all.GroupBy(each => each.Name)
        from newest in same
        where newest.Declaration.Version == same.Max(each => each.Declaration.Version)
        select newest with { Earlier = [.. same.Except([newest])] };
}

/// <summary>Where the code of a class is. Any thread may read it.</summary>
/// <param name="blockedAfter">How long one call may last.</param>
internal sealed class ClassProgress(TimeSpan blockedAfter)
{
    private const long Outside = long.MaxValue;

    private long _enteredAtMs = Outside;

    public bool IsBlocked => Environment.TickCount64 - Volatile.Read(ref _enteredAtMs) >= blockedAfter.TotalMilliseconds;

    public void Enter() => Volatile.Write(ref _enteredAtMs, Environment.TickCount64);

    public void Leave() => Volatile.Write(ref _enteredAtMs, Outside);
}
