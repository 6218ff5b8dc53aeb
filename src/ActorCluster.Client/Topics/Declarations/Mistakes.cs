using ActorCluster.Client.Values;

namespace ActorCluster.Client.Topics.Declarations;

/// <summary>Reports the mistakes in an application's classes all at once.</summary>
internal static class Mistakes
{
    /// <exception cref="InvalidOperationException">There is a mistake. The message has a line for each.</exception>
    public static void ThrowIfAny(this IReadOnlyCollection<string> mistakes)
    {
        if (mistakes.Count > 0)
        {
            throw ExceptionOrigins.OfClient(new InvalidOperationException(string.Join(Environment.NewLine, mistakes.Distinct())));
        }
    }
}
