using ActorCluster.Client;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// A workflow's steps are entries of its own space's log, whatever the scope. Code that enters another space's scope expects to change
/// that space, so its step is refused. Create this where the orchestrator's code begins.
/// </summary>
/// <param name="spaceOfHost">The space of a worker that runs outside any scope.</param>
internal sealed class OwnScope(Func<string> spaceOfHost)
{
    private readonly string? _ofWorker = SpaceScope.Current;

    /// <exception cref="InvalidOperationException">The caller is in the scope of another space.</exception>
    public void Require()
    {
        if (SpaceScope.Current is { } entered && (_ofWorker ?? spaceOfHost()) is var own && entered != own)
        {
            throw new InvalidOperationException(
                $"the workflow belongs to space '{own}', and takes no step in the scope of '{entered}'. "
                + $"Call an idempotent activity that uses cluster.InSpace(\"{entered}\")");
        }
    }
}
