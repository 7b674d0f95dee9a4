export default async function Page({ searchParams }) {
  return <h1>{(await searchParams).name}</h1>;
}
