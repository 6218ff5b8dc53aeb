using System.Text.Json;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Typed;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>How an application runs a node: see <see cref="ActorClusterServices.AddActorCluster"/>.</summary>
public sealed class ActorClusterOptions
{
    /// <summary>
    /// Which of the members this node is. Null: the one that the host's configuration names under <c>ActorCluster:Node</c>; without that,
    /// the only member.
    /// </summary>
    public string? Node { get; set; }

    /// <summary>Settings in HOCON, as a deployment's file has them. They go before those of the host's configuration.</summary>
    public string? Hocon { get; set; }

    /// <summary>A file with such settings. It goes before the host's configuration, and after <see cref="Hocon"/>.</summary>
    public string? HoconFile { get; set; }

    /// <summary>
    /// Settings with the same keys as in HOCON, under <c>ActorCluster</c>; dashes and case do not matter. Null: the host's configuration.
    /// </summary>
    public IConfiguration? Configuration { get; set; }

    /// <summary>
    /// Whether the node also serves other programs, as <c>actorcluster node</c> does: etcd's interface at the address that its
    /// settings call <c>client</c>, HTTP at <c>http</c>.
    /// </summary>
    public bool ServesClients { get; set; } = true;

    /// <summary>
    /// The naming policy, converters and other options for the application's values: events, sagas, typed keys, rows and parameters.
    /// Null: <see cref="JsonSerializerOptions.Web"/>. With any options, fields and members without a public setter are kept too.
    /// </summary>
    public JsonSerializerOptions? Json { get; set; }

    internal List<Func<IServiceProvider, SagaDefinition>> Sagas { get; } = [];

    internal List<Func<IServiceProvider, ProjectionClass>> Projections { get; } = [];

    /// <summary>A saga whose steps need no services. The same at every node.</summary>
    public ActorClusterOptions AddSaga(SagaDefinition definition)
    {
        Sagas.Add(_ => definition);
        return this;
    }

    /// <summary>A saga with typed state, whose steps can use the host's services. The same at every node.</summary>
    public ActorClusterOptions AddSaga<TState>(SagaDefinition<TState> definition)
        where TState : class
    {
        Sagas.Add(services => definition.Build(new SagaServices(services)));
        return this;
    }

    /// <summary>
    /// A saga whose steps are methods of a class. Each call gets an instance of its own, with the services of a scope of its own.
    /// </summary>
    /// <typeparam name="T">The class. It needs no registration.</typeparam>
    /// <param name="name">The definition's name. The same at every node.</param>
    /// <param name="define">Adds the steps, in the order in which they are done.</param>
    /// <exception cref="ArgumentException">It is no name, or two steps have one.</exception>
    public ActorClusterOptions AddSaga<T>(string name, Action<SagaSteps<T>> define)
        where T : class
    {
        var steps = new SagaSteps<T>(name);
        define(steps);
        Sagas.Add(steps.Build);
        return this;
    }

    /// <summary>
    /// A read model in C#. Events come in batches: each batch gets an instance of its own, with the services of a scope of its own.
    /// </summary>
    /// <typeparam name="T">The class, which derives from <see cref="Projection{T}"/> and has a <see cref="ProjectionAttribute"/>. It needs no registration.</typeparam>
    /// <exception cref="ArgumentException">It has no such attribute, or one with a wrong topic.</exception>
    public ActorClusterOptions AddProjection<T>()
        where T : Projection
    {
        var declaration = ProjectionReader.Of(typeof(T)).Declaration()
            ?? throw new ArgumentException($"{typeof(T).Name} has no attribute that names it: write [Projection(\"name\", topic: \"topic\")] before the class");
        if (declaration is not ({ Source: ProjectionSource.Keys } or { Source: ProjectionSource.Sagas, Topic: "*" })
            && Names.Check(declaration.Source == ProjectionSource.Topic ? "topic" : "definition", declaration.Topic) is { } rejection)
        {
            throw new ArgumentException($"{typeof(T).Name}: {rejection.Message}");
        }

        Projections.Add(services =>
        {
            ScopedInstance.EnsureServicesOf<T>(services);
            var scopes = services.GetRequiredService<IServiceScopeFactory>();
            return new ProjectionClass(
                declaration, work => RunOnDefaultScheduler(() => ScopedInstance.UseAsync<T, bool>(scopes, Run(work))))
            {
                Values = ValueSerializer.For(Json),
            }.CheckedAs(typeof(T));
        });
        return this;

        // On this thread, but not on the actor's scheduler: what the class awaits would continue in the mailbox of the actor that waits.
        static void RunOnDefaultScheduler(Func<Task> use)
        {
            var task = new Task(() => use().GetAwaiter().GetResult());
            task.RunSynchronously(TaskScheduler.Default);
            task.GetAwaiter().GetResult();
        }

        static Func<T, Task<bool>> Run(Action<Projection> work) => projection =>
        {
            work(projection);
            return Task.FromResult(true);
        };
    }

    /// <summary>All settings in one.</summary>
    /// <param name="host">The host's configuration.</param>
    internal Config Settings(IConfiguration? host)
    {
        var settings = HostSettings.ToHocon(Configuration ?? host);
        settings = HoconFile is null ? settings : ActorCluster.Hocon.HoconFile.Load(HoconFile).WithFallback(settings);
        return Hocon is null ? settings : ActorCluster.Hocon.HoconFile.Parse(Hocon).WithFallback(settings);
    }
}
