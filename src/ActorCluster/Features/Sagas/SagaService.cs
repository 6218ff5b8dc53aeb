using System.Text;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Running;
using ActorCluster.Sagas.Starting;

namespace ActorCluster.Sagas;

/// <summary>Starts, changes and reads sagas for the protocols of this node. Safe for use by many threads at once.</summary>
internal sealed class SagaService
{
    private readonly IReplica replica;
    private readonly Signals signals;
    private readonly TimeProvider time;
    private readonly SagaStarter starter;

    public SagaService(IReplica replica, SagaRegistry registry, Signals signals, TimeProvider time)
    {
        this.replica = replica;
        this.signals = signals;
        this.time = time;
        Registry = registry;
        starter = new SagaStarter(replica, registry, time);
        StartsInCommands = new StartsInCommands(registry, starter);
        Interventions = new SagaInterventions(replica, registry, time);
    }

    /// <summary>The definitions that this node knows.</summary>
    public SagaRegistry Registry { get; }

    public SagaInterventions Interventions { get; }

    internal CodeCalls Calls { get; init; } = new(Akka.Event.NoLogger.Instance);

    /// <summary>For the calls of all sagas while this node leads; null: no limit.</summary>
    internal MemoryBudget? Memory { get; init; }

    /// <summary>Counts the HTTP calls of all sagas, each as 1; null: no limit.</summary>
    internal MemoryBudget? Connections { get; init; }

    /// <inheritdoc cref="Background.BackgroundRunner.HoldsWork"/>
    internal Func<bool> HoldsWork { get; init; } = () => false;

    /// <summary>Why sagas must stop multiplying; null if they may go on.</summary>
    internal Func<string?> CapacityProblem { get; init; } = () => null;

    internal Func<Core.Auth.AuthState> Auth { get; init; } = () => Core.Auth.AuthState.Empty;

    internal StartsInCommands StartsInCommands { get; }

    internal SagaWarnings? Warnings { get; init; }

    internal StrandedSagas Stranded { get; } = new();

    /// <summary>
    /// Starts a saga. The same id with an input that means the same is the same saga, and is answered the same. Where the definition names a
    /// topic, <c>saga.started</c> is published with it. The answer holds <see cref="Wire.SagaStarted"/> first, or a failure.
    /// </summary>
    /// <param name="id">A name of the caller's own.</param>
    /// <param name="definition">The name of a definition that this node knows.</param>
    /// <param name="input">JSON.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may start all the same.</param>
    public Task<Answer> StartAsync(string id, string definition, string input, CancellationToken cancellationToken = default) =>
        StartNamedAsync(id, definition, input, null, cancellationToken);

    /// <summary>Starts a saga by a definition of its own, which it carries with it: JSON with HTTP steps.</summary>
    public Task<Answer> StartAsync(
        string id, byte[] definitionJson, string input, SagaStartOptions? options = null, CancellationToken cancellationToken = default) =>
        StartAsync(id, Registry.ForNew(id, definitionJson), input, options, cancellationToken);

    /// <summary>
    /// Executes operations as one command. Sagas that they start are checked as <see cref="StartAsync(string, string, string,
    /// CancellationToken)"/> checks them, and the same id with an input that means the same is the same saga here too. The definition's JSON
    /// and steps need not be given where this node knows them. A new saga with a topic publishes <c>saga.started</c>.
    /// </summary>
    /// <param name="operations">At least one.</param>
    /// <param name="cancellationToken">Gives up waiting; the command may be applied all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time whether a saga is there already.</exception>
    public Task<Answer> ExecuteAsync(IReadOnlyList<Operation> operations, CancellationToken cancellationToken = default) =>
        starter.ExecuteAsync(operations, cancellationToken);

    public async Task<Answer> DeleteAsync(string id, CancellationToken cancellationToken = default)
    {
        SagaState? child;
        try
        {
            child = await OpenDescendantAsync(id, Consistency.Linearizable, cancellationToken);
        }
        catch (ReadUnavailableException unavailable)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, unavailable.Message);
        }

        // Such a child would be left behind, and a new saga of this id could not start its own.
        return child is not null
            ? Failures.Of(Failure.Types.Code.Conflict, $"saga '{child.Id}', a step of '{id}', has not ended: bring it to its end first")
            : await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), SagaCommands.Delete(id)), cancellationToken);
    }

    /// <summary>A child of an ended saga, or a child of that, which has not ended itself.</summary>
    private async Task<SagaState?> OpenDescendantAsync(string id, Consistency level, CancellationToken cancellationToken)
    {
        var read = await replica.ReadAsync(new SagaQuery(id) { WithChildren = true }, level, cancellationToken);
        foreach (var child in read.Result is SagaQueryResult { Saga.IsFinal: true } found ? found.Children : [])
        {
            if ((child.IsFinal ? await OpenDescendantAsync(child.Id, Consistency.Local, cancellationToken) : child) is { } open)
            {
                return open;
            }
        }

        return null;
    }

    internal async Task<Answer> StartLikeAsync(
        string id, string earlier, string? input = null, SagaStartOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (await FindAsync(earlier, Consistency.Linearizable, cancellationToken) is not { } saga)
        {
            return Failures.Of(Failure.Types.Code.NotFound, $"saga '{earlier}' does not exist");
        }

        input ??= Encoding.UTF8.GetString(saga.Input.Span);
        return saga.DefinitionJson.IsEmpty
            ? await StartNamedAsync(id, saga.Definition, input, options, cancellationToken)
            : await StartAsync(id, Registry.ForNew(id, saga.DefinitionJson), input, options, cancellationToken);
    }

    /// <summary>A saga; null where there is none.</summary>
    /// <exception cref="ReadUnavailableException">No leader confirmed a linearizable read in time.</exception>
    public async Task<SagaState?> FindAsync(string id, ReadDemand level, CancellationToken cancellationToken = default)
    {
        var answer = await replica.ReadAsync(new SagaQuery(id), level, cancellationToken);
        return (answer.Result as SagaQueryResult)?.Saga;
    }

    /// <summary>Waits until a saga has ended: completed, compensated or stuck. Null where there is no such saga.</summary>
    /// <exception cref="ReadUnavailableException">No leader confirmed that there is such a saga; or the node has stopped.</exception>
    public async Task<SagaState?> WhenEndedAsync(string id, CancellationToken cancellationToken = default)
    {
        // This node may not yet have applied what the caller knows to be there.
        var saga = await FindAsync(id, Consistency.Linearizable, cancellationToken);
        return saga is { IsEnded: false } ? await WhenEndedHereAsync(id, cancellationToken) : saga;
    }

    /// <summary>Waits for the end of a saga whose start this node has applied.</summary>
    internal async Task<SagaState?> WhenEndedHereAsync(string id, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var news = signals.Next(id);
            var saga = await FindAsync(id, Consistency.Local, cancellationToken);
            if (saga is null or { IsEnded: true })
            {
                return saga;
            }

            await news.WaitAsync(Timeout.InfiniteTimeSpan, time, cancellationToken);
        }
    }

    /// <summary>A start that is repeated finds its saga, also at a node that does not have the definition.</summary>
    internal async Task<Answer> StartNamedAsync(
        string id, string definition, string input, SagaStartOptions? options, CancellationToken cancellationToken)
    {
        var found = Registry.ForNew(definition, options?.Version);
        return found.Definition is null
            ? await starter.AgainAsync(id, definition, input, cancellationToken) ?? found.Refusal!
            : await StartAsync(id, found, input, options, cancellationToken);
    }

    internal async Task<Answer> StartAsync(
        string id, (SagaDefinition? Definition, Answer? Refusal) found, string input, SagaStartOptions? options,
        CancellationToken cancellationToken) => found.Definition switch
        {
            null => found.Refusal!,
            var its when options?.Version is { } version && version != its.Version =>
                Failures.Invalid($"saga '{id}': its definition has version {its.Version}, and not {version}"),
            var its => await starter.StartAsync(id, its, input, options?.StartAt, cancellationToken),
        };
}
