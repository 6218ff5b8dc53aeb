using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.Sagas.Starting;

/// <summary>
/// Completes the starts of sagas in commands that an application has encoded itself. As written, such a saga would run without the version,
/// the pivot and the limits of its definition, and without its <c>saga.started</c>.
/// </summary>
internal sealed class StartsInCommands(SagaRegistry registry, SagaStarter starter)
{
    /// <summary>Executes a command that has a start to complete; null for any other command.</summary>
    public Task<Answer>? TryExecute(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        try
        {
            return TryExecute(Command.Parser.ParseFrom(command.Span), cancellationToken);
        }
        catch (Exception cause) when (cause is FormatException or InvalidProtocolBufferException)
        {
            return null; // Its transactions are nested too deeply to be rewritten.
        }
    }

    private Task<Answer>? TryExecute(Command command, CancellationToken cancellationToken)
    {
        Dictionary<Wire.StartSaga, SagaDefinition?> verbatim = new(ReferenceEqualityComparer.Instance);
        var starts = command.Operations.Select(each => each.StartSaga).OfType<Wire.StartSaga>().ToList();
        foreach (var start in starts.Where(start => start.Steps.Count > 0))
        {
            var definition = DefinitionOf(start);
            if (!HasOwnPlan(start) && definition is { NeedsPlan: true } or { State: not null })
            {
                (start.Plan ??= new()).Version = definition.Version;
            }
            else
            {
                verbatim[start] = definition;
            }
        }

        var unknown = verbatim.Values.Count(definition => definition is null);
        return unknown == starts.Count ? null : ExecuteAsync(command, verbatim, cancellationToken);
    }

    private static bool HasOwnPlan(Wire.StartSaga start) =>
        start.Plan is { } plan && !plan.Equals(new Wire.SagaPlan { Version = plan.Version, StartAtUnixMs = plan.StartAtUnixMs });

    /// <summary>The highest version that has the steps of a start. If this node has none, the leader may still have one.</summary>
    private SagaDefinition? DefinitionOf(Wire.StartSaga start)
    {
        var candidates = start.DefinitionJson.IsEmpty ? registry.Versions
            : registry.ForNew(start.Id, start.DefinitionJson.Memory).Definition is { } carried ? [carried]
            : [];
        return candidates
            .Where(each => each.Name == start.Definition && each.Steps.Select(step => step.Name).SequenceEqual(start.Steps))
            .Where(each => start.Plan is not { Version: > 0 } || start.Plan.Version == each.Version)
            .MaxBy(each => each.Version);
    }

    private async Task<Answer> ExecuteAsync(
        Command command, Dictionary<Wire.StartSaga, SagaDefinition?> verbatim, CancellationToken cancellationToken)
    {
        try
        {
            return await starter.ExecuteAsync(command.Operations, cancellationToken, verbatim);
        }
        catch (ReadUnavailableException cause)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, cause.Message);
        }
    }
}
