using System.Reflection;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Tasks;

/// <summary>Adds a worker's names, and the classes that its histories and entities store, to its service's contract.</summary>
/// <param name="host">The host.</param>
/// <param name="contract">The contract.</param>
/// <param name="spaces">Null for the space of the host's client.</param>
internal sealed class TaskContracts(IServiceProvider host, ContractBuilder contract, SpacePattern? spaces)
{
    /// <summary>Null if the application's own converter hides all values.</summary>
    private readonly ValueSerializer? _values =
        (host.GetRequiredService<WorkerValues>().Converter as IOwnConverter)?.Serializer?.ForWorkflows;

    private readonly HashSet<Type> _taskResults = [];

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
        var registrations = host.GetServices<Registration>().Select(each => each.Function);
        Dictionary<string, IEnumerable<Type>> steps = new() { ["workflow functions"] = registrations.SelectMany(StepResults.Around) };
        foreach (var task in tasks.Orchestrators)
        {
            if (TryCreate(task.Name, task.Create, scope.ServiceProvider) is { } workflow)
            {
                AddTask("workflow", task, workflow, workflow.InputType, workflow.OutputType);
                programs.Add(workflow.GetType().Assembly);
                steps[NameOf(task)] = StepResults.OfWorkflow(workflow.GetType());
            }
        }

        foreach (var task in tasks.Activities)
        {
            if (TryCreate(task.Name, task.Create, scope.ServiceProvider) is { } activity)
            {
                AddTask("activity", task, activity, activity.InputType, activity.OutputType);
            }
        }

        foreach (var (name, create) in registry.GetEntities())
        {
            if (TryCreate(name.Name, create, scope.ServiceProvider) is { } entity && StateOf(entity) is { } state)
            {
                var shape = new Shape(Shape.Object) { Parts = Shape.Sorted(InputsOf(entity).Prepend((":state", ShapeOf(state)))) };
                contract.AddRoot($"{Contract.Entity}{name.Name.ToLowerInvariant()}", shape);
            }
        }

        steps["static methods"] = programs.OfType<Assembly>().SelectMany(StepResults.OfStaticClassesIn);
        foreach (var (code, results) in steps)
        {
            AddResults(code, results);
        }

        foreach (var refusal in tasks.Orchestrators.Any() ? RefusalsIn(programs) : [])
        {
            contract.AddRoot($"{Contract.Refusal}{refusal}", new(Shape.Opaque));
        }

        AddSignals(programs);
    }

    /// <returns>Null unless the entity is a <see cref="TaskEntity{TState}"/>.</returns>
    private static Type? StateOf(ITaskEntity entity) => entity.GetType().WithBaseClasses()
        .FirstOrDefault(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(TaskEntity<>))?.GenericTypeArguments[0];

    private static string NameOf<T>(RegisteredTask<T> task) => task.Version.Length == 0 ? task.Name : $"{task.Name}@{task.Version}";

    /// <summary>A history names the class that was thrown, so the subclasses of a declared refusal count too.</summary>
    private IEnumerable<Type> RefusalsIn(IEnumerable<Assembly?> programs)
    {
        List<Type> declared = [.. host.GetServices<DeclaredRefusal>().Select(refusal => refusal.Class)];
        var assemblies = declared.Where(type => !TypeFields.IsOfFramework(type)).Select(type => type.Assembly).Union(programs);
        var subclasses = declared.Count == 0 ? [] : assemblies.SelectMany(TypeHierarchy.LoadableTypes);
        return declared.Union(subclasses.Where(type => declared.Exists(type.IsSubclassOf)));
    }

    /// <summary>An operation waits in the log with its input.</summary>
    private IEnumerable<(string, Shape)> InputsOf(ITaskEntity entity) =>
        from method in entity.GetType().GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
        where !method.IsSpecialName
        from input in method.GetParameters().Select(each => each.ParameterType)
        where input != typeof(TaskEntityContext) && input != typeof(TaskEntityOperation)
        select ($":{method.Name.ToLowerInvariant()}()", ShapeOf(input));

    /// <summary>Steps have no lasting names, so a result goes by its class's name. A task's root covers that task's result.</summary>
    private void AddResults(string code, IEnumerable<Type> results)
    {
        foreach (var namesakes in results.Except(_taskResults).GroupBy(StepResults.NameOf))
        {
            foreach (var type in namesakes)
            {
                contract.AddRoot($"{Contract.Steps}{code}:{(namesakes.Count() == 1 ? namesakes.Key : type)}", ShapeOf(type));
            }
        }
    }

    private void Serve(string kind, IEnumerable<string> names) =>
        contract.Names.AddRange(names.Select(name => new ServedName(kind, name) { Spaces = spaces }));

    private Shape ShapeOf(Type type) => _values is null ? new(Shape.Opaque) : Shapes.Of(type, _values);

    private T? TryCreate<T>(string name, Func<IServiceProvider, T> create, IServiceProvider scope)
        where T : class
    {
        try
        {
            return create(scope);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // A constructor may need what only an attempt has, such as its tenant's space.
            host.GetService<ILoggerFactory>()?.CreateLogger(typeof(TaskContracts))
                .LogInformation(cause, "The contract lacks the classes of {Task}, because its constructor throws", name);
            return null;
        }
    }

    private void AddTask<T>(string kind, RegisteredTask<T> task, object code, Type input, Type result)
    {
        _taskResults.Add(result);
        contract.AddRoot($"{kind} {NameOf(task)}", new(Shape.Object)
        {
            Parts = new() { [":input"] = ShapeOf(input), [":result"] = ShapeOf(result) },
            TupleNames = Shapes.TupleNamesOf(code.GetType()),
        });
    }

    /// <summary>A signal is declared by a static field. A name that two workflows use with different values has no shape.</summary>
    private void AddSignals(IEnumerable<Assembly?> programs)
    {
        var declared =
            from type in programs.SelectMany(TypeHierarchy.LoadableTypes)
            where !type.ContainsGenericParameters
            from field in type.GetFields((TypeFields.Declared & ~BindingFlags.Instance) | BindingFlags.Static)
            where IsSignal(field)
            let signal = field.GetValue(null) as INamedSignal
            where signal is not null
            group signal.GetType().GenericTypeArguments[0] by signal.Name;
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

    /// <param name="Function">The argument of <see cref="WorkflowServices.AddWorkflows"/>.</param>
    public sealed record Registration(MethodInfo Function);
}
