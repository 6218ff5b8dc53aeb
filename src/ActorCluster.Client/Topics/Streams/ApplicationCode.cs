using System.Reflection;
using System.Runtime.Loader;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>The assemblies whose code may run on behalf of some classes: the application and its libraries, without .NET itself.</summary>
internal sealed class ApplicationCode
{
    /// <summary>The public key tokens of .NET's assemblies. Names cannot tell: an application may be called Microsoft.Shop.</summary>
    private static readonly string[] s_platformKeys =
        ["B77A5C561934E089", "B03F5F7F11D50A3A", "7CEC85D7BEA7798E", "CC7B13FFCD2DDD51", "31BF3856AD364E35", "ADB9793829DDAE60"];

    private readonly HashSet<Assembly> _assemblies = [];
    private readonly HashSet<string> _otherReferences = [];

    /// <summary>Changes with the code of any of the assemblies, and with the version of anything else that they reference.</summary>
    public string Fingerprint => HashOf(_assemblies.Append(typeof(ApplicationCode).Assembly)
        .Select(assembly => $"{assembly.ManifestModule.ModuleVersionId}")
        .Concat(_otherReferences)
        .Append($"{Environment.Version} {CodeUpdates.Latest}")
        .Order(StringComparer.Ordinal));

    /// <summary>
    /// Finds these assemblies, the entry assembly, the loaded ones that reference them, and all their references. The callers count too,
    /// because they can supply subclasses, converters and implementations of interfaces.
    /// </summary>
    public static ApplicationCode Around(IEnumerable<Assembly> assemblies)
    {
        var code = new ApplicationCode();
        var roots = assemblies.Where(assembly => !IsPlatform(assembly.GetName())).Distinct().ToList();
        var names = roots.Select(root => root.GetName().Name).ToHashSet();
        var dependents = AppDomain.CurrentDomain.GetAssemblies()
            .Where(assembly => !assembly.IsDynamic && assembly.GetReferencedAssemblies().Any(reference => names.Contains(reference.Name)));
        foreach (var assembly in roots.Concat(dependents).Append(Assembly.GetEntryAssembly()).OfType<Assembly>())
        {
            code.Add(assembly);
        }

        return code;
    }

    public static string HashOf(IEnumerable<string> parts) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 16);

    private static bool IsPlatform(AssemblyName name) => name.Name is "ActorCluster" or "ActorCluster.Client" or "ActorCluster.Abstractions"
        || s_platformKeys.Contains(Convert.ToHexString(name.GetPublicKeyToken() ?? []));

    public static Assembly? TryLoad(AssemblyName name, Assembly user)
    {
        try
        {
            return (AssemblyLoadContext.GetLoadContext(user) ?? AssemblyLoadContext.Default).LoadFromAssemblyName(name);
        }
        catch (Exception missing) when (missing is IOException or BadImageFormatException)
        {
            // An optional dependency that is not deployed has no code that could run.
            return null;
        }
    }

    private void Add(Assembly assembly)
    {
        if (!_assemblies.Add(assembly))
        {
            return;
        }

        foreach (var reference in assembly.GetReferencedAssemblies())
        {
            if (!IsPlatform(reference) && TryLoad(reference, assembly) is { } loaded)
            {
                Add(loaded);
            }
            else
            {
                _otherReferences.Add(reference.FullName);
            }
        }
    }
}
