using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Finds the application's types as which orchestrator code reads its history, such as a decision's result. No registration names them. But
/// an async method is compiled to a class with an awaiter for each type that it awaits, in Debug and Release alike.
/// </summary>
internal static class StepResults
{
    private static readonly Assembly[] s_libraries = [typeof(TaskOrchestrationContext).Assembly, typeof(StepResults).Assembly];
    private static readonly ConditionalWeakTable<Assembly, Type[]> s_ofStaticClasses = [];

    public static IEnumerable<Type> OfWorkflow(Type workflow) =>
        workflow.WithBaseClasses().Where(type => !s_libraries.Contains(type.Assembly)).SelectMany(AsyncMethodsIn).SelectMany(AwaitedBy);

    /// <summary>Those of the functions in the class that registers workflows.</summary>
    public static IEnumerable<Type> Around(MethodInfo registration) =>
        WithSourceClass(registration.DeclaringType).SelectMany(AsyncMethodsIn).Where(HasContext).SelectMany(AwaitedBy);

    /// <summary>Those of a program's helpers, which any workflow may call.</summary>
    public static IEnumerable<Type> OfStaticClassesIn(Assembly program) => s_ofStaticClasses.GetValue(program, static program =>
    [
        .. program.LoadableTypes().Where(type => type is { IsAbstract: true, IsSealed: true })
            .SelectMany(AsyncMethodsIn).Where(HasContext).SelectMany(AwaitedBy).Distinct(),
    ]);

    /// <summary>A type's name without its namespace. An anonymous type has only the names of its members.</summary>
    public static string NameOf(Type type) => type switch
    {
        { IsGenericType: true } when IsGenerated(type) =>
            $"{{{string.Join(", ", type.GetProperties().Select(member => member.Name).Order(StringComparer.Ordinal))}}}",
        { IsGenericType: true } => $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>",
        _ => type.Name,
    };

    private static bool IsGenerated(Type type) => type.Name[0] == '<';

    private static IEnumerable<Type> WithSourceClass(Type? type) =>
        type is null ? [] : IsGenerated(type) ? WithSourceClass(type.DeclaringType).Prepend(type) : [type];

    /// <summary>A generic method's class is left out, because only its callers know its type arguments.</summary>
    private static IEnumerable<Type> AsyncMethodsIn(Type owner) =>
        from nested in owner.ContainsGenericParameters ? [] : owner.GetNestedTypes(TypeFields.Declared)
        where IsGenerated(nested) && nested.GetGenericArguments().Length == owner.GenericTypeArguments.Length
        let closed = nested.IsGenericTypeDefinition ? nested.MakeGenericType(owner.GenericTypeArguments) : nested
        from method in closed.IsAssignableTo(typeof(IAsyncStateMachine)) ? [closed] : AsyncMethodsIn(closed)
        select method;

    private static bool HasContext(Type method) => FieldTypesOf(method).Contains(typeof(TaskOrchestrationContext));

    private static IEnumerable<Type> AwaitedBy(Type method) =>
        FieldTypesOf(method).Where(type => type.IsAssignableTo(typeof(INotifyCompletion))).SelectMany(OwnTypesIn);

    /// <summary>Looks into awaiters, tasks, collections and the packages' own wrappers.</summary>
    private static IEnumerable<Type> OwnTypesIn(Type type) =>
        type.IsArray ? OwnTypesIn(type.GetElementType()!)
        : TypeFields.IsOfFramework(type) || s_libraries.Contains(type.Assembly) ? type.GenericTypeArguments.SelectMany(OwnTypesIn)
        : type.Assembly == typeof(TypeFields).Assembly ? [] : [type];

    private static List<Type> FieldTypesOf(Type method)
    {
        try
        {
            return [.. method.GetFields(TypeFields.Declared).Select(field => field.FieldType)];
        }
        catch (Exception missing) when (missing is FileNotFoundException or TypeLoadException)
        {
            return []; // The method needs an optional assembly that is not deployed, so it never runs.
        }
    }
}
