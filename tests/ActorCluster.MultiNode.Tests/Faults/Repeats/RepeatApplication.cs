using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Faults.Repeats;

/// <summary>A service whose streams list the calls that have taken effect. Its middleware skips events that it has seen handled.</summary>
internal sealed class RepeatApplication
{
    public const string Service = "repeats";
    public const string Topic = "calls";
    public const string Group = "journal";
    public const string Total = "total";
    public const string Charges = "charges";

    private readonly ConcurrentDictionary<(string Group, long Offset), bool> _handled = [];
    private readonly ConcurrentDictionary<string, bool> _overtaken = [];

    /// <summary>The poisonous calls that the handler takes by now.</summary>
    public ConcurrentDictionary<string, bool> Repaired { get; } = [];

    public static string JournalOf(string customer) => $"journal of {customer}";

    /// <summary>An event that changes a stream's version, but not its list.</summary>
    public static IEnumerable<object> Touch(Ledger? ledger) => [new Entered("")];

    /// <returns>Whether the cluster has called it a repeat; null if the call does not tell.</returns>
    public static async Task<bool?> SendAsync(RepeatCall call, IActorCluster cluster, DurableTaskClient workflows)
    {
        switch (call.Kind)
        {
            case CallKind.Update:
                await cluster.Streams.Of<Ledger>().UpdateAsync(call.Customer, call.Id, Enter);
                return null;
            case CallKind.CommitWithUpdateId:
                await cluster.CommitAsync(async commit =>
                {
                    await commit.UpdateAsync<Ledger>(Total, _ => [new Entered(call.Id)]);
                    await commit.UpdateAsync<Ledger>(call.Customer, call.Id, Enter);
                    commit.Publish(call.Customer, new Called(call));
                });
                return null;
            case CallKind.CommitWithOwnId:
                return (await cluster.CommitAsync(call.Id, async commit =>
                {
                    await commit.UpdateAsync<Ledger>(call.Customer, Enter);
                    await commit.UpdateAsync<Ledger>(Total, _ => [new Entered(call.Id)]);
                    commit.Publish(call.Customer, new Called(call));
                })).IsRepeat;
            case CallKind.PreparedCommit:
                return (await cluster.CommitAsync(call.Id, new AtomicCommit().Publish(call.Customer, new Called(call)))).IsRepeat;
            default:
                await workflows.Workflow<Charge>().StartAsync(call.Id, new StartOrchestrationOptions(call.Id));
                return null;
        }

        // No caller of a repeat may meet this refusal, which its own first copy causes.
        IEnumerable<object> Enter(Ledger? ledger) =>
            ledger?.Ids.Contains(call.Id) == true ? throw new InvalidDataException($"{call.Id} is refused") : [new Entered(call.Id)];
    }

    public IServiceCollection AddTo(IServiceCollection services, string group = Group)
    {
        services.AddActorClusterService(Service).AddSingleton(this).AddAggregate<Ledger>()
            .AddHandlerMiddleware<SkipHandled>()
            .AddConsumer<Journal>(group, consumer => consumer.Concurrency = 4)
            .AddWorkflows(tasks => tasks.AddOrchestrator<Charge>());
        return services;
    }

    [Topic("ledgers")]
    public sealed record Entered(string Id);

    public sealed record Ledger(ImmutableList<string> Ids)
    {
        public static Ledger Create(Entered first) => new Ledger([]).Apply(first);

        public Ledger Apply(Entered next) => next.Id == "" ? this : new(Ids.Add(next.Id));
    }

    [Topic(Topic)]
    private sealed record Called(RepeatCall Call);

    private sealed class Charge : TaskOrchestrator<string, bool>
    {
        public override async Task<bool> RunAsync(TaskOrchestrationContext context, string id)
        {
            await context.UpdateAsync<Ledger>(Charges, _ => [new Entered(id)]);
            return true;
        }
    }

    private sealed class SkipHandled(RepeatApplication application) : IHandlerMiddleware
    {
        public async Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop)
        {
            if (!application._handled.ContainsKey((received.Group, received.Offset)))
            {
                await runNext();
                application._handled[(received.Group, received.Offset)] = true;
            }
        }
    }

    private sealed class Journal(RepeatApplication application, IAggregateStore<Ledger> ledgers) : ITopicHandler<Called>
    {
        public async Task HandleAsync(TopicEvent<Called> called, CancellationToken stop)
        {
            var call = called.Data.Call;
            if (call.IsPoison && !application.Repaired.ContainsKey(call.Id))
            {
                throw new UnprocessableEventException($"{call.Id} needs a repair");
            }

            await called.Commit.UpdateAsync<Ledger>(JournalOf(call.Customer), _ => [new Entered(call.Id)]);
            if (call.MeetsConflict && application._overtaken.TryAdd(call.Id, true))
            {
                await OvertakeAsync(JournalOf(call.Customer));
            }
        }

        private Task OvertakeAsync(string key)
        {
            using (ExecutionContext.SuppressFlow())
            {
                return Task.Run(() => ledgers.UpdateAsync(key, Touch));
            }
        }
    }
}
