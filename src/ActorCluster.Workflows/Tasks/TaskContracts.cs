using System.Reflection;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Tasks;

/// <summary>Adds a worker's names, inputs, results and signals to its service's contract.</summary>
/// <param name="host">The host.</param>
/// <param name="contract">The contract.</param>
/// <param name="spaces">Null for the space of the host's client.</param>
internal sealed class TaskContracts(IServiceProvider host, ContractBuilder contract, SpacePattern? spaces)
{
    /// <summary>Null if the application's own converter hides all values.</summary>
    private readonly ValueSerializer? _values =
        (host.GetRequiredService<WorkerValues>().Converter as IOwnConverter)?.Serializer?.ForWorkflows;

    public async Task DescribeAsync()
    {
        var registry = host.GetRequiredService<IOptionsMonitor<DurableTaskRegistry>>().CurrentValue;
        Serve("workflow", registry.GetOrchestrators().Select(each => each.Key.Name));
        Serve("activity", registry.GetActivities().Select(each => each.Key.Name));
        Serve("entity", registry.GetEntities().Select(each => each.Key.Name));

        // Only an instance tells a task's types.
        var tasks = new TaskVersions(registry, host, Options.DefaultName).List() ?? new([], []);
        var scope = host.CreateAsyncScope();
        await using var disposing = scope.ConfigureAwait(false);
        HashSet<Assembly?> programs = [Assembly.GetEntryAssembly()];
        foreach (var task in tasks.Orchestrators)
        {
            if (TryCreate(task, scope.ServiceProvider) is { } workflow)
            {
                AddTask("workflow", task, workflow.InputType, workflow.OutputType);
                programs.Add(workflow.GetType().Assembly);
            }
        }

        foreach (var task in tasks.Activities)
        {
            if (TryCreate(task, scope.ServiceProvider) is { } activity)
            {
                AddTask("activity", task, activity.InputType, activity.OutputType);
            }
        }

        AddSignals(programs);
    }

    private void Serve(string kind, IEnumerable<string> names) =>
        contract.Names.AddRange(names.Select(name => new ServedName(kind, name) { Spaces = spaces }));

    private Shape ShapeOf(Type type) => _values is null ? new(Shape.Opaque) : Shapes.Of(type, _values);

    private T? TryCreate<T>(RegisteredTask<T> task, IServiceProvider scope)
        where T : class
    {
        try
        {
            return task.Create(scope);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // A constructor may need what only an attempt has, such as its tenant's space.
            host.GetService<ILoggerFactory>()?.CreateLogger(typeof(TaskContracts))
                .LogInformation(cause, "The contract lacks the classes of {Task}, because its constructor throws", task.Name);
            return null;
        }
    }

    private void AddTask<T>(string kind, RegisteredTask<T> task, Type input, Type result) => contract.AddRoot(
        task.Version.Length == 0 ? $"{kind} {task.Name}" : $"{kind} {task.Name}@{task.Version}",
        new(Shape.Object) { Parts = new() { [":input"] = ShapeOf(input), [":result"] = ShapeOf(result) } });

    /// <summary>A signal is declared by a static field. A name that two workflows use with different values has no shape.</summary>
    private void AddSignals(IEnumerable<Assembly?> programs)
    {
        var declared =
            from type in programs.SelectMany(TypeHierarchy.LoadableTypes)
            where !type.ContainsGenericParameters
            from field in type.GetFields((TypeFields.Declared & ~BindingFlags.Instance) | BindingFlags.Static)
            where IsSignal(field)
            let signal = field.GetValue(null) as WorkflowSignal
            where signal is not null
            group signal.GetType().GenericTypeArguments[0] by signal.EventName;
        foreach (var types in declared)
        {
            Serve(ServedName.Signal, [types.Key]);
            contract.AddRoot($"signal {types.Key}", types.Distinct().ToList() is [var only] ? ShapeOf(only) : new(Shape.Opaque));
        }

        static bool IsSignal(FieldInfo field)
        {
            try
            {
                return field.FieldType.IsAssignableTo(typeof(WorkflowSignal));
            }
            catch (Exception missing) when (missing is FileNotFoundException or TypeLoadException)
            {
                return false; // Its type is in an optional assembly that is not deployed.
            }
        }
    }
}
