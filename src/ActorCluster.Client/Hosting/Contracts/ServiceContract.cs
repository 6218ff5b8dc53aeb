using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>
/// Compares this build's contract with the recorded ones, and records it. Thread-safe.
/// <code>
/// the client is made    its WriteGate is closed
/// the host starts       the comparison opens the gate, or fails the start
/// the host has started  the contract is recorded, after all other claims
/// </code>
/// If the cluster cannot be reached, the host starts with the gate closed. Each write and each check of the instance then compare again.
/// </summary>
internal sealed class ServiceContract : IHostedWork
{
    private const string Subject = "contract";
    private const int MaxAttempts = 3;

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(2);
    private static readonly WorkProblem NotCompared = new(ProblemCause.Cluster, "it is not compared yet, so this instance writes nothing");

    private readonly ServiceIdentity _identity;
    private readonly IServiceProvider _services;
    private readonly ILogger _log;
    private readonly ClusterCalls? _calls;
    private readonly ClusterCalls? _briefCalls;
    private readonly Lazy<Task<Contract>> _build;
    private IReadOnlyCollection<DeclaredTopic> _topics = [];
    private volatile string? _refusal;
    private volatile string? _earlierNode;
    private volatile WorkProblem? _failure;
    private volatile bool _isCompared;
    private volatile bool _isSettled;

    public ServiceContract(ServiceIdentity identity, IServiceProvider services, ILoggerFactory loggers)
    {
        _identity = identity;
        _services = services;
        _log = loggers.CreateLogger(InstanceReporter.LogCategory);
        _calls = HostCluster.In(services)?.Client?.Calls;
        _briefCalls = _calls is null ? null : _calls.WithOwnChoice().WithTimeout(AttemptTimeout) with { RetryFor = RetryFor };
        _build = new(BuildAsync);

        // A mock has no contract.
        _isCompared = _isSettled = _calls is null;
    }

    public ClaimOrder ClaimOrder => ClaimOrder.RecordsBuild;

    public IEnumerable<WorkPart> Unaccepted => _isCompared && _refusal is null ? [] : [Part];

    /// <summary>That can also happen after the start, if another build has recorded its contract first.</summary>
    public bool IsRefused => _refusal is not null;

    /// <summary>Null unless the client or a database of the host remembers another cluster.</summary>
    public string? Stranger => _calls?.Ancestry?.Problem
        ?? _services.GetServices<IClusterMemory>().Select(memory => memory.Problem).FirstOrDefault(problem => problem is not null);

    /// <summary>Names the build's topics in the instance's reports; null until they are known.</summary>
    public string? TopicsId { get; private set; }

    private WorkPart Part => new(PartKind.Worker, Subject, _refusal is { } text ? new(ProblemCause.Setup, text) : _failure ?? NotCompared);

    private bool OnlyWarns => _services.GetService<IHostEnvironment>()?.IsDevelopment() == true;

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<ServiceContract>().AddSingleton<IHostedWork>(host => host.GetRequiredService<ServiceContract>());

    /// <exception cref="InvalidOperationException">A change or a group's start is not declared, or the nodes are older.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        if (_calls is { IsInProcess: true } && _services.GetService<EmbeddedCluster>() is { } embedded)
        {
            await embedded.StartAsync(cancellation).ConfigureAwait(false);
        }

        await (_isCompared ? Task.CompletedTask : TryAsync(token => CompareAsync(_briefCalls!, token), cancellation)).ConfigureAwait(false);
        if ((_refusal ?? _earlierNode) is { } refusal)
        {
            throw new InvalidOperationException(refusal);
        }
    }

    /// <summary>The condition of the client's gate.</summary>
    /// <exception cref="ActorClusterException">This instance must not write.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        await (_isCompared || _refusal is not null ? Task.CompletedTask : CompareAsync(_calls!, cancellation)).ConfigureAwait(false);
        if (_refusal is { } refusal)
        {
            throw new ActorClusterException(ErrorCodes.Unavailable, $"this instance writes nothing, because {refusal}");
        }
    }

    /// <summary>For an embedded node that is about to replace another, and so cannot be asked yet.</summary>
    /// <returns>Takes each service's history, and throws an <see cref="InvalidOperationException"/> if it refuses this build.</returns>
    public async Task<Action<IReadOnlyDictionary<string, string>>> PrepareApprovalAsync()
    {
        var build = await BuildAsync().ConfigureAwait(false);
        var onlyWarns = OnlyWarns;
        var consumers = _services.GetServices<ConsumerDefinition>().ToList();
        return histories =>
        {
            var stored = _identity.Lineage.Select(histories.GetValueOrDefault).FirstOrDefault(each => each is not null);
            var uses =
                from each in histories
                from use in ContractHistory.Decode(each.Value).Builds?.LastOrDefault()?.Uses ?? []
                select new ServiceUse(each.Key, use, IsOwner: false);
            var known = new KnownContract(_identity, Version: 0, ContractHistory.Decode(stored ?? ""), [.. uses]);
            var groups = new NewGroups(_identity.Name, known.History, build);
            if (!onlyWarns && (RefusalOf(build, known) ?? groups.RefusalWithoutAsking(consumers)) is { } refusal)
            {
                throw new InvalidOperationException(refusal);
            }

            if (!histories.ContainsKey(_identity.Name))
            {
                RequireFreeNames(build, histories);
            }
        };
    }

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        await TryAsync(RecordAsync, cancellation).ConfigureAwait(false);
        return _refusal is { } refusal ? [refusal] : [];
    }

    public async Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation)
    {
        await TryAsync(RecordAsync, cancellation).ConfigureAwait(false);
        return _isSettled && _refusal is null ? [] : [Part];
    }

    public Task DrainAsync(CancellationToken hostTimeout) => Task.CompletedTask;

    private async Task<Contract> BuildAsync()
    {
        using var ownSpace = SpaceScope.Replace(null);
        if (_calls is null)
        {
            return new([], []);
        }

        var builder = await ContractBuilder.OfAsync(_services, _calls.Values).ConfigureAwait(false);
        var build = builder.Build();
        (_topics, TopicsId) = (builder.Topics, build.Topics.Id);
        return build;
    }

    private string? RefusalOf(Contract build, ContractHistory history)
    {
        var undeclared = ContractRules.ChangesOf(build, history).FindAll(each => !_identity.Options.Changes.Contains(each.Intent));
        return undeclared.Count == 0
            ? null
            : $"this build of service '{_identity.Name}' does more than add to what its builds have stored. Declarations go into "
                + "AddActorClusterService. They convert nothing: a stored value that no longer fits reads as its member's default."
                + $"{Environment.NewLine}{string.Join(Environment.NewLine, undeclared)}";
    }

    private string? RefusalOf(Contract build, KnownContract stored)
    {
        var ofOwnData = RefusalOf(build, stored.History);
        if (stored.ReadersOf(build).FindBrokenReaders(_identity.Options.Changes) is not [_, ..] broken)
        {
            return ofOwnData;
        }

        var ofReaders = $"this build of service '{_identity.Name}' removes or changes what other services read. {ReaderRules.Steps}.";
        return string.Join(Environment.NewLine, broken.Prepend(ofReaders).Append(ofOwnData).OfType<string>());
    }

    private async Task<string?> RefusalOfGroupsAsync(
        Contract build, ContractHistory history, ClusterCalls calls, CancellationToken cancellation)
    {
        var refusals = await new NewGroups(_identity.Name, history, build)
            .FindRefusalsAsync(_services.GetServices<ConsumerDefinition>(), calls, cancellation).ConfigureAwait(false);
        return refusals.Count == 0 ? null : string.Join(Environment.NewLine, refusals);
    }

    /// <summary>
    /// Finds a renamed service, which the cluster would refuse only after the takeover. A known service is not asked for this, because
    /// the contracts do not show which names it has taken over.
    /// </summary>
    private void RequireFreeNames(Contract build, IReadOnlyDictionary<string, string> histories)
    {
        var served = ServedName.AllIn(build.Names).Where(name => name.Kind != ServedName.Signal).ToList();
        foreach (var (owner, history) in histories)
        {
            var taken = ServedName.AllIn(ContractHistory.Decode(history).Last.Names).FirstOrDefault(name => served.Exists(name.Is)
                && !_identity.Options.Agreements.Exists(each => each.Service == owner && name.IsCoveredBy(each)));
            if (taken is not null)
            {
                throw new InvalidOperationException($"service '{_identity.Name}' cannot serve {taken}, which belongs to service '{owner}'. "
                    + $"If you have renamed the service, declare service.TakeOver(from: \"{owner}\")");
            }
        }
    }

    /// <summary>The instance's health and report show a failure, and its next check tries again.</summary>
    private async Task TryAsync(Func<CancellationToken, Task> step, CancellationToken cancellation)
    {
        try
        {
            await step(cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException failure)
        {
            _failure = _isCompared
                ? new(ProblemCause.Work, $"it is not recorded yet: {failure.Message}")
                : new(WorkProblem.CauseOf(failure, ProblemCause.Cluster), $"{NotCompared.Text}: {failure.Message}");
        }
    }

    private async Task<KnownContract> CompareAsync(ClusterCalls calls, CancellationToken cancellation)
    {
        // Unlike a refusal of the contract, this ends when the nodes are updated.
        _earlierNode = _isCompared ? null : await ServiceFormat.FindEarlierNodeAsync(calls, cancellation).ConfigureAwait(false);
        if (_earlierNode is { } earlier)
        {
            throw new ActorClusterException(ErrorCodes.Unavailable, earlier);
        }

        foreach (var memory in _isCompared ? [] : _services.GetServices<IClusterMemory>())
        {
            await memory.CompareAsync(cancellation).ConfigureAwait(false);
            if (memory.Problem is { } stranger)
            {
                throw new ActorClusterException(ErrorCodes.Unavailable, stranger);
            }
        }

        var build = await _build.Value.ConfigureAwait(false);
        var stored = await ReadAsync(calls, cancellation).ConfigureAwait(false);
        var refusal = RefusalOf(build, stored)
            ?? (_isCompared ? null : await RefusalOfGroupsAsync(build, stored.History, calls, cancellation).ConfigureAwait(false));
        if (refusal is not null && !OnlyWarns)
        {
            _refusal = refusal;
            _isSettled = true;
            calls.Gate.CloseAgain();
            _log.LogError("This instance writes nothing, because {Refusal}", refusal);
            return stored;
        }

        if (refusal is not null && !_isSettled)
        {
            // Recording it would end the warning, and make production accept the build if that shares this cluster.
            _isSettled = true;
            _log.LogWarning("Outside the Development environment the start would fail, because {Refusal}", refusal);
        }

        if (!_isCompared && refusal is null)
        {
            foreach (var unpublished in stored.ReadersOf(build).FindUnpublished())
            {
                _log.LogWarning("Service {Service} may miss events or values: {Finding}", _identity.Name, unpublished);
            }

            foreach (var loss in stored.ReadersOf(build).FindLossesOfRollback(_identity.Options.Changes))
            {
                _log.LogWarning("This earlier build of service {Service} lacks what another service reads: {Loss}", _identity.Name, loss);
            }

            DeclaredChanges.Apply(build, _topics, stored.History.After(build, _identity.Options.Changes).Last.Roots, calls.Values);
            LaterNumbers.Guard(_calls!, build, token => ReadAsync(_calls!, token));
        }

        _isCompared = true;
        if (_refusal is null)
        {
            calls.Gate.Open();
        }

        return stored;
    }

    private Task<KnownContract> ReadAsync(ClusterCalls calls, CancellationToken cancellation) =>
        new ContractCalls(calls, _identity).ReadAsync(cancellation);

    private async Task RecordAsync(CancellationToken cancellation)
    {
        for (var attempt = 1; !_isSettled; attempt++)
        {
            var (_, version, history, _) = await CompareAsync(_briefCalls!, cancellation).ConfigureAwait(false);
            var next = history.After(await _build.Value.ConfigureAwait(false), _identity.Options.Changes);
            try
            {
                if (!_isSettled && (version == 0 || !ReferenceEquals(next, history)))
                {
                    await new ContractCalls(_briefCalls!, _identity).WriteAsync(version, next, cancellation).ConfigureAwait(false);
                }

                _isSettled = true;
            }
            catch (ActorClusterException overtaken) when (overtaken.Code == ErrorCodes.Conflict && attempt < MaxAttempts)
            {
                // Another instance has started at the same time, perhaps with another build.
            }
        }
    }
}
