using System.Runtime.CompilerServices;

namespace ActorCluster.Client.Values;

internal enum ExceptionOrigin
{
    /// <summary>The exception has passed through no decision.</summary>
    Unknown,

    /// <summary>A decision, the <c>Apply</c> of its new events, or the function of a commit has thrown it.</summary>
    Decision,

    /// <summary>The client has thrown it, or a stored event cannot be folded. It is never a refusal.</summary>
    Client,
}

/// <summary>
/// Remembers where exceptions come from. Their classes cannot tell: an application may refuse with <see cref="InvalidOperationException"/>,
/// which the client throws too. The first note counts, so the innermost exception filter decides. Thread-safe.
/// </summary>
internal static class ExceptionOrigins
{
    private static readonly ConditionalWeakTable<Exception, object> s_origins = [];

    public static ExceptionOrigin Of(Exception thrown) =>
        s_origins.TryGetValue(thrown, out var origin) ? (ExceptionOrigin)origin : ExceptionOrigin.Unknown;

    /// <returns>False, so that an exception filter lets the exception pass.</returns>
    public static bool Note(Exception thrown, ExceptionOrigin origin)
    {
        s_origins.TryAdd(thrown, origin);
        return false;
    }

    /// <summary>Marks an exception that the client is about to throw.</summary>
    public static Exception OfClient(Exception made)
    {
        Note(made, ExceptionOrigin.Client);
        return made;
    }
}
