using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <summary>
/// The space of the current work. It flows with <c>await</c> and into started tasks. The host's <c>IActorCluster</c>, its parts, its
/// workflow client and its outbox follow it, as does any client that names no space. Handlers, saga steps, activities and projections of
/// a space run in its scope.
/// </summary>
public static class SpaceScope
{
    internal const string Default = "default";

    private static readonly AsyncLocal<Frame?> Ambient = new();

    /// <summary>Work that belongs to the client's own space, unlike code that has lost its scope.</summary>
    private static readonly Frame OwnSpace = new(Space: null, Work: null);

    /// <summary>The space; null outside any scope, where each client uses its own.</summary>
    public static string? Current
    {
        get
        {
            var frame = Active;
            frame?.OnRead?.Invoke();
            return frame?.Space;
        }
    }

    internal static Frame? Active => Ambient.Value;

    /// <summary>Runs the calling code in a space until the result is disposed of, for example for a tenant's web request.</summary>
    /// <param name="space">The space, or "default".</param>
    /// <exception cref="FormatException">No space can have this name.</exception>
    public static IDisposable Enter(string space)
    {
        ArgumentNullException.ThrowIfNull(space);
        return Activate(new(Checked(space), Active?.Work));
    }

    /// <summary>With null, the code runs in each client's own space.</summary>
    internal static IDisposable Replace(string? space) => space is null ? Activate(OwnSpace) : Enter(space);

    /// <summary>Runs work that comes from a space; with null, from the default space.</summary>
    internal static IDisposable Begin(SpaceBinding? work) => Activate(work is null ? OwnSpace : new(work.Space, work));

    /// <summary>The binding of the running work, if that came from this space.</summary>
    internal static SpaceBinding? WorkIn(string? space) =>
        space is not null && Active?.Work is { } work && work.Space == space ? work : null;

    /// <summary>Runs code without a space, and tells whether it has read <see cref="Current"/>.</summary>
    internal static bool IsReadBy(Action code)
    {
        var isRead = false;
        using var scope = Activate(OwnSpace with { OnRead = () => isRead = true });
        code();
        return isRead;
    }

    internal static IDisposable Activate(Frame? frame)
    {
        var exit = new Exit(Active);
        Ambient.Value = frame;
        return exit;
    }

    internal static bool IsName(string space) =>
        space is [>= 'a' and <= 'z', ..] && space.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-' or '_');

    /// <exception cref="FormatException">No space can have this name.</exception>
    internal static string Checked(string space) =>
        IsName(space)
            ? space
            : throw new FormatException($"'{space}' is no space's name, which has lower-case letters, digits, '-' and '_'");

    /// <param name="Space">The space for clients that follow the scope; null for their own.</param>
    /// <param name="Work">Where the work began. It binds each client's requests to that space, also in nested scopes.</param>
    internal sealed record Frame(string? Space, SpaceBinding? Work)
    {
        public Action? OnRead { get; init; }
    }

    private sealed class Exit(Frame? outer) : IDisposable
    {
        public void Dispose() => Ambient.Value = outer;
    }
}
