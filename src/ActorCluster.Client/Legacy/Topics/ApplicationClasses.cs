using System.Reflection;
using System.Text.RegularExpressions;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Legacy.Topics;

/// <summary>
/// The application's own classes that could be events. A library's classes are left out: their names, such as <c>Created</c>, would be
/// mistaken for the types of foreign events.
/// </summary>
internal sealed partial class ApplicationClasses
{
    private static readonly Lazy<ApplicationClasses> OfProcess = new(() => new([]));

    private readonly HashSet<string> _prefixes;
    private readonly HashSet<Assembly> _assemblies = [];

    /// <param name="known">Assemblies that certainly are the application's, unless they are .NET's or ours.</param>
    public ApplicationClasses(IEnumerable<Assembly> known)
    {
        var roots = known.Where(assembly => !Library().IsMatch(NameOf(assembly))).ToList();
        _prefixes = [.. roots.Select(root => PrefixOf(NameOf(root))).Except(["Microsoft"])];
        var loaded = AppDomain.CurrentDomain.GetAssemblies().Where(each => !each.IsDynamic && (IsOwn(NameOf(each)) || UsesClient(each)));
        foreach (var assembly in roots.Concat(loaded))
        {
            Add(assembly);
        }

        All = [.. _assemblies.SelectMany(EventClasses.TypesOf).Where(CanBeEvent)];
    }

    public IReadOnlyList<Type> All { get; }

    /// <summary>The classes of whatever application is loaded. They are searched once, and only if they are enumerated.</summary>
    public static IEnumerable<Type> Loaded()
    {
        foreach (var type in OfProcess.Value.All)
        {
            yield return type;
        }
    }

    public bool HasAssembly(string name) => _assemblies.Any(assembly => NameOf(assembly) == name);

    /// <summary>Whether a type is the application's, and not one such as <c>JsonElement</c> or <c>decimal</c>.</summary>
    public bool Declares(Type type) => _assemblies.Contains(type.Assembly);

    /// <summary>Whether an aggregate has an <c>Apply</c> for a class.</summary>
    public bool Applies(Type eventClass) => All.Any(type => HasApplyFor(type, eventClass));

    [GeneratedRegex(
        @"^(System(\..*)?|netstandard|ActorCluster"
        + @"(\.(Abstractions|Client|Core|Kafka|Workflows|EntityFrameworkCore|AkkaPlugins|Aspire|AspNetCore|S3|AzureBlobs|Server))?)$",
        RegexOptions.IgnoreCase)]
    private static partial Regex Library();

    private static string NameOf(Assembly assembly) => assembly.GetName().Name ?? "";

    private static string PrefixOf(string assemblyName) => assemblyName.Split('.')[0];

    private static bool UsesClient(Assembly assembly) => !Library().IsMatch(NameOf(assembly))
        && assembly.GetReferencedAssemblies().Any(reference => reference.Name is "ActorCluster.Client" or "ActorCluster.Abstractions");

    private static bool HasApplyFor(Type type, Type eventClass) => EventClasses.IsLoadableAnd(() =>
        type.GetMember("Apply", MemberTypes.Method, TypeFields.Declared | BindingFlags.Static).Cast<MethodInfo>()
            .SelectMany(method => method.GetParameters(), (_, parameter) => parameter.ParameterType)
            .ToList()
            .Contains(eventClass));

    private static bool CanBeEvent(Type type) => EventClasses.IsLoadableAnd(() =>
        type is { IsAbstract: false, IsEnum: false }
        && !type.IsAssignableTo(typeof(Delegate))
        && !type.IsAssignableTo(typeof(Exception))
        && StreamEvents.TryTypeOf(type) is not null);

    /// <summary>Shop.Contracts belongs to Shop.Api. So does any project: a build copies its symbols, but not a package's.</summary>
    private bool IsOwn(string name) => !Library().IsMatch(name)
        && (_prefixes.Contains(PrefixOf(name)) || File.Exists(Path.Combine(AppContext.BaseDirectory, $"{name}.pdb")));

    private void Add(Assembly assembly)
    {
        if (!_assemblies.Add(assembly))
        {
            return;
        }

        foreach (var reference in assembly.GetReferencedAssemblies().Where(reference => IsOwn(reference.Name ?? "")))
        {
            if (ApplicationCode.TryLoad(reference, assembly) is { } loaded)
            {
                Add(loaded);
            }
        }
    }
}
