using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>Extension methods that need no using directive can change the meaning of an application's existing code.</summary>
public sealed class AmbientTypesTests
{
    private static readonly string[] AmbientNamespaces =
        ["", "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Threading", "System.Threading.Tasks"];

    /// <summary>
    /// Together these projects reference all libraries that a service can use, directly or through another one. The template also uses
    /// the Durable Task SDK and EF Core's SQLite provider. Each of those brings one such assembly to all of its users.
    /// </summary>
    [Theory]
    [InlineData("src/examples/ActorCluster.Orders", "System.Reactive.dll", "Microsoft.Extensions.DependencyModel.dll")]
    [InlineData("src/ActorCluster.AkkaPlugins")]
    [InlineData("src/ActorCluster.Server")]
    public void A_reference_to_our_libraries_brings_no_static_class_into_an_implicit_namespace(string project, params string[] accepted)
    {
        var assemblies = CompileAssetsOf(project).ToList();

        Assert.Contains("Akka.dll", assemblies.Select(Path.GetFileName));
        Assert.Empty(assemblies.Where(HasAmbientStaticClass).Select(Path.GetFileName).Except(accepted));
    }

    /// <summary>The assemblies that NuGet has chosen for a project's compiler.</summary>
    private static IEnumerable<string> CompileAssetsOf(string project)
    {
        var assets = JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, project, "obj", "project.assets.json")))!;
        return from package in assets["targets"]!.AsObject().First().Value!.AsObject()
               where $"{package.Value!["type"]}" == "package"
               from file in package.Value!["compile"]?.AsObject() ?? []
               where Path.GetExtension(file.Key) == ".dll"
               let path = Path.Combine(package.Key.ToLowerInvariant(), file.Key)
               select assets["packageFolders"]!.AsObject().Select(folder => Path.Combine(folder.Key, path)).First(File.Exists);
    }

    private static bool HasAmbientStaticClass(string assembly)
    {
        using var image = new PEReader(File.OpenRead(assembly));
        var metadata = image.GetMetadataReader();
        return metadata.TypeDefinitions.Select(metadata.GetTypeDefinition).Any(type =>
            (type.Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public
            && type.Attributes.HasFlag(TypeAttributes.Abstract | TypeAttributes.Sealed)
            && AmbientNamespaces.Contains(metadata.GetString(type.Namespace)));
    }
}
