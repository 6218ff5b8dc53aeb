using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Consumers;

/// <summary>Finds what a handler or an activity has left unsaved in a service of its scope, such as a database's context.</summary>
internal interface IUnsavedWork
{
    /// <summary>Call it just before the work is recorded as done. Nothing would repeat a save that comes later and fails.</summary>
    /// <param name="scope">The work's services.</param>
    /// <param name="work">Such as "handler".</param>
    /// <exception cref="InvalidOperationException">Something is not saved.</exception>
    static void RequireNone(IServiceProvider scope, string work)
    {
        foreach (var each in scope.GetServices<IUnsavedWork>())
        {
            if (each.FindIn(scope) is { } unsaved)
            {
                throw new InvalidOperationException($"the {work} has returned, but {unsaved} before the {work} returns");
            }
        }
    }

    /// <returns>What is not saved, and what to do; null if all is.</returns>
    string? FindIn(IServiceProvider scope);
}
